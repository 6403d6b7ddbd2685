package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/mountpaths"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	snapshotterHome  = "/var/lib/dockchain/node"
	containerdSocket = "/run/containerd/containerd.sock"
	daemonLogs       = "/var/log/daemons"
	// mountGrace is how long the mount service keeps an unused layer.
	mountGrace = 6 * time.Second
)

const snapshotterConfig = `version = 3
proxy_plugins.dockchain = { type = "snapshot", address = %q }
proxy_plugins.stargz = { type = "snapshot", address = "/run/stargz.sock" }

[plugins.'io.containerd.transfer.v1.local']
unpack_config = [{ platform = "linux", snapshotter = %q }]

[plugins.'io.containerd.cri.v1.images']
snapshotter = %[2]q
pinned_images.sandbox = "%[3]s/pause:1"
registry.config_path = "/etc/docker/certs.d"

[plugins.'io.containerd.cri.v1.runtime']
disable_apparmor = true
restrict_oom_score_adj = true
`

func awaitSuccess(m *cluster.Machine, command ...string) {
	m.Await(strings.Join(command, " "), func() bool { _, err := m.Try(command...); return err == nil })
}

// A machineConfig describes a machine of a snapshotterLab.
type machineConfig struct {
	name        string // of its series and its logs
	snapshotter string
	member      *labMachine // through which its node joins the site
	near        bool        // it shares the registry's network, and has no slow link
	cri         bool        // it runs pods, and has no Docker
}

// A labMachine is a sandbox that can read the lab's images.
type labMachine struct {
	*cluster.Machine
	machineConfig
	place     *netns.Place
	port      int // of its node's registry; it is unique, because machines may share a network
	nodePID   int
	emptyDisk int // its disk usage before any pull, in MB
}

// newMachine returns a machine on which nothing runs yet.
func (l *snapshotterLab) newMachine(t testing.TB, config machineConfig) *labMachine {
	l.machines++
	m := &labMachine{machineConfig: config, place: l.source, port: 6000 + 2*l.machines}
	if !m.near {
		var err error
		m.place, err = l.net.Public(earlyLink)
		fatalIf(t, err)
	}
	m.Machine = cluster.NewStandalone(t, string(l.images), m.place)
	if l.r.logs != "" {
		dir := filepath.Join(l.r.logs, m.name)
		t.Cleanup(func() {
			if err := copyLogs(dir, m.Root()+daemonLogs); err != nil {
				t.Error(err)
			}
		})
	}
	return m
}

// copyLogs copies the files of a directory, and replaces those of an earlier run.
func copyLogs(to, from string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	return runQuietly("copying logs", exec.Command("cp", "-rT", from, to))
}

func (l *snapshotterLab) logLevel() string {
	if l.r.logs != "" {
		return "debug"
	}
	return "info"
}

func (m *labMachine) peerAddr() string { return fmt.Sprintf("/ip4/%s/tcp/%d", m.Addr, m.port+1) }

// startNode starts a member of the site.
func (l *snapshotterLab) startNode(m *labMachine, args ...string) {
	m.Install(l.r.binary)
	m.Run("sh", "-c", `cd /usr/local/bin; [ -e dockchain ] || mv "${0##*/}" dockchain`, l.r.binary)
	m.WriteFile("/etc/secret", "the secret of this site")
	m.WriteFile("/etc/node.toml", fmt.Sprintf("[upstream]\ninsecure = [%q]\n", l.registry()))
	m.nodePID = m.StartDaemon(append([]string{
		"dockchain", "run", "--home", snapshotterHome, "--config", "/etc/node.toml", "--ready-file", "/run/ready",
		"--site", "lab", "--site-secret", "/etc/secret", "--early-site", "--keep-free", "1GB",
		"--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false",
		"--registry", fmt.Sprint("127.0.0.1:", m.port), "--api", "127.0.0.1:0", "--bittorrent", "127.0.0.1:0",
		"--peer", m.peerAddr(), "--log-level", l.logLevel(),
	}, args...)...)
	m.Await("the node", func() bool { return m.Exists("/run/ready") })
}

func (m *labMachine) stopNode() {
	m.Run("kill", strconv.Itoa(m.nodePID))
	m.Await("the node to stop", func() bool { return !m.Exists(fmt.Sprint("/proc/", m.nodePID)) })
}

// startMachine starts containerd, and perhaps Docker, with a snapshotter. Only with ours do they pull through a node.
func (l *snapshotterLab) startMachine(t testing.TB, config machineConfig) *labMachine {
	m := l.newMachine(t, config)
	hosts := fmt.Sprintf("server = \"http://%s\"\n", l.registry())
	switch m.snapshotter {
	case stargz:
		m.Install(filepath.Join(l.programs, stargz))
		m.StartDaemon(stargz, "serve", "/run/stargz.sock", "/var/lib/containerd/stargz", l.registry())
		awaitSuccess(m.Machine, "test", "-S", "/run/stargz.sock")
	case ourSnapshotter:
		l.startNode(m, "--bootstrap", m.member.peerAddr())
		hosts += fmt.Sprintf("[host.\"http://127.0.0.1:%d\"]\n", m.port)
		m.StartDaemon("dockchain", "mounts", "--socket", node.SocketPath(snapshotterHome),
			"--containerd", containerdSocket, "--dir", "/var/lib/dockchain/mounts", "--grace", mountGrace.String())
		const joined = `[ -S "$1" ] && [ "$(dockchain status --site --home "$0" | grep -c ' running')" -ge 2 ]`
		awaitSuccess(m.Machine, "sh", "-c", joined, snapshotterHome, mountpaths.DefaultSnapshotterSocket)
	}
	m.WriteFile("/etc/docker/certs.d/"+l.registry()+"/hosts.toml", hosts)
	m.WriteFile(cluster.ConfigFile,
		fmt.Sprintf(snapshotterConfig, mountpaths.DefaultSnapshotterSocket, m.snapshotter, l.registry()))
	m.StartDaemon("containerd", "--log-level", l.logLevel())
	awaitSuccess(m.Machine, "test", "-S", containerdSocket)
	if m.cri {
		m.Install(filepath.Join(l.programs, "cri"))
		awaitSuccess(m.Machine, "cri", "pull", l.registry()+"/pause:1")
	} else {
		m.StartDaemon("dockerd", "--containerd", containerdSocket, "--log-level", l.logLevel(),
			"--bridge", "none", "--iptables=false", "--ip6tables=false", "--ip-forward=false",
			"--feature", "containerd-snapshotter=true", "--storage-driver", m.snapshotter)
		awaitSuccess(m.Machine, "docker", "version")
	}
	m.emptyDisk = m.diskUsage(t)
	return m
}

const podTemplate = `{
	"metadata": {"name": "app", "namespace": "default"},
	"spec": {"hostNetwork": true, "containers": [{"name": "app", "image": %q, "command": [%q]}]}
}`

// runImage pulls an image, and returns at its container's first line.
func (m *labMachine) runImage(ref string) {
	if m.cri {
		m.WriteFile("/etc/pod.json", fmt.Sprintf(podTemplate, ref, startScript))
		m.Run("sh", "-ec", `cri start /etc/pod.json; until grep -qrw ready /var/log/pods; do sleep 0.02; done`)
		return
	}
	m.Run("bash", "-c", `grep -q ^ready <(docker run -q --rm --network none "$0" "$1" 2>"$2/run" & exec 2>&-)`,
		ref, startScript, daemonLogs)
}

func (m *labMachine) hasMountedLayers() bool {
	return strings.Contains(m.ReadFile("/proc/1/mounts"), " erofs ")
}

// awaitComplete waits until the machine's images are ordinary ones.
func (m *labMachine) awaitComplete() {
	m.Await("complete images", func() bool { return !m.hasMountedLayers() })
}

// diskUsage returns the megabytes of Docker, containerd, the node and the mount service. The logs get the details.
func (m *labMachine) diskUsage(t testing.TB) (total int) {
	out := m.Run("sh", "-c", `cd /var/lib; du -cxd3 -B1000000 docker containerd dockchain | tee "$0/disk" | tail -n1`,
		daemonLogs)
	_, err := fmt.Sscan(out, &total)
	fatalIf(t, err)
	return total
}
