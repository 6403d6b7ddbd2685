package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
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
proxy_plugins.dockchain-diff = { type = "diff", address = %[1]q }
proxy_plugins.stargz = { type = "snapshot", address = "/run/stargz.sock" }

[plugins.'io.containerd.transfer.v1.local']
unpack_config = [{ platform = "linux", snapshotter = %[2]q, differ = %[4]q }]

[plugins.'io.containerd.service.v1.diff-service']
default = [%[4]q, "walking"]

[plugins.'io.containerd.differ.v1.erofs']
mkfs_options = ["--sort=none"]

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
	member      *labMachine // through which its node or Spegel finds the others
	near        bool        // it shares the registry's network, and has no slow link
	cri         bool        // it runs pods, and has no Docker
	spegel      bool        // it pulls through Spegel
	programs    []string    // to install
	binary      string      // its dockchain, if that is not the lab's
}

// A labMachine is a sandbox that can read the lab's images.
type labMachine struct {
	*cluster.Machine
	machineConfig
	place   *netns.Place
	port    int // of its node's registry; it is unique, because machines may share a network
	nodePID int
	api     *api.Client
}

// newMachine returns a machine on which nothing runs yet.
func (l *snapshotterLab) newMachine(t testing.TB, config machineConfig) *labMachine {
	l.machines++
	m := &labMachine{machineConfig: config, place: l.source, port: 6000 + 2*l.machines}
	var err error
	switch {
	case m.near:
	case l.group == verifiedSeries:
		m.place, err = l.neighbour(t)
	default:
		m.place, err = l.net.Public(earlyLink)
	}
	fatalIf(t, err)
	m.Machine = cluster.NewStandalone(t, string(l.images), m.place)
	for _, program := range m.programs {
		m.Install(program)
	}
	if l.r.logs != "" {
		dir := filepath.Join(l.r.logs, l.group, m.name)
		t.Cleanup(func() {
			if err := copyLogs(dir, m.Root()+daemonLogs); err != nil {
				t.Error(err)
			}
		})
	}
	return m
}

// neighbour returns a place in the registry's LAN that is free until t ends. A LAN has few places, so they are reused.
func (l *snapshotterLab) neighbour(t testing.TB) (place *netns.Place, err error) {
	if len(l.vacant) > 0 {
		place, l.vacant = l.vacant[0], l.vacant[1:]
	} else {
		place, err = l.source.Neighbour()
	}
	if err == nil {
		t.Cleanup(func() { l.vacant = append(l.vacant, place) })
	}
	return place, err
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
func (l *snapshotterLab) startNode(m *labMachine) {
	args := []string{"--early-site"}
	if l.group == verifiedSeries { // like the chart
		m.Run("mkdir", "-p", cluster.ContentDir+"/blobs/sha256")
		args = []string{"--containerd-content", cluster.ContentDir}
	}
	if m.member != nil {
		args = append(args, "--bootstrap", m.member.peerAddr())
	}
	binary := cmp.Or(m.binary, l.binary)
	m.Install(binary)
	m.Run("sh", "-c", `cd /usr/local/bin; [ -e dockchain ] || mv "${0##*/}" dockchain`, binary)
	m.WriteFile("/etc/secret", "the secret of this site")
	m.WriteFile("/etc/node.toml", fmt.Sprintf("[upstream]\ninsecure = [%q]\n", l.registry()))
	m.nodePID = m.StartDaemon(append([]string{
		"dockchain", "run", "--home", snapshotterHome, "--config", "/etc/node.toml", "--ready-file", "/run/ready",
		"--site", "lab", "--site-secret", "/etc/secret", "--keep-free", "1GB",
		"--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false",
		"--registry", fmt.Sprint("127.0.0.1:", m.port), "--api", "127.0.0.1:0", "--bittorrent", "127.0.0.1:0",
		"--peer", m.peerAddr(), "--log-level", l.logLevel(),
	}, args...)...)
	m.api = api.NewSocketClient(m.Root() + datadir.SocketPath(snapshotterHome))
	m.Await("the node", func() bool { return m.Exists("/run/ready") })
	if m.member != nil {
		const joined = `[ "$(dockchain status --site --home "$0" | grep -c ' running')" -ge 2 ]`
		awaitSuccess(m.Machine, "sh", "-c", joined, snapshotterHome)
	}
}

func (m *labMachine) stopNode() {
	m.Run("kill", strconv.Itoa(m.nodePID))
	m.Await("the node to stop", func() bool { return !m.Exists(fmt.Sprint("/proc/", m.nodePID)) })
}

// startMachine starts containerd, and perhaps Docker, with a snapshotter. Only with ours do they pull through a node.
func (l *snapshotterLab) startMachine(t testing.TB, config machineConfig) *labMachine {
	m := l.newMachine(t, config)
	hosts := fmt.Sprintf("server = \"http://%s\"\n", l.registry())
	differ := "walking"
	switch m.snapshotter {
	case stargz:
		m.Install(filepath.Join(l.programs, stargz))
		m.StartDaemon(stargz, "serve", "/run/stargz.sock", "/var/lib/containerd/stargz", l.registry())
		awaitSuccess(m.Machine, "test", "-S", "/run/stargz.sock")
	case ourSnapshotter:
		l.startNode(m)
		hosts += fmt.Sprintf("[host.\"http://127.0.0.1:%d\"]\n", m.port)
		m.StartDaemon("dockchain", "mounts", "--socket", datadir.SocketPath(snapshotterHome),
			"--containerd", containerdSocket, "--dir", "/var/lib/dockchain/mounts", "--grace", mountGrace.String())
		awaitSuccess(m.Machine, "test", "-S", mountpaths.DefaultSnapshotterSocket)
		if l.group != beforeSeries {
			differ = "dockchain-diff"
		}
	case erofs:
		m.Run("ln", "-s", l.images.mkfsEROFS(), "/usr/local/bin/")
		differ = erofs
	}
	if m.spegel {
		hosts += "[host.\"http://127.0.0.1:5000\"]\n"
	}
	m.WriteFile("/etc/docker/certs.d/"+l.registry()+"/hosts.toml", hosts)
	m.WriteFile(cluster.ConfigFile, fmt.Sprintf(snapshotterConfig,
		mountpaths.DefaultSnapshotterSocket, m.snapshotter, l.registry(), differ))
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
		m.Run("sh", "-ec", `cri start /etc/pod.json; until grep -qr "stdout F ready" /var/log/pods; do sleep 0.02; done`)
		return
	}
	m.Run("bash", "-c", `grep -q ^ready <(docker run -q --rm --network none "$0" "$1" 2>"$2/run" & exec 2>&-)`,
		ref, startScript, daemonLogs)
}

// earlyLayers returns the number of mounted layers that still depend on the node.
func (m *labMachine) earlyLayers(ctx context.Context) (int, error) {
	status, err := m.api.Mounts(ctx)
	return len(status.Layers), err
}

// awaitEarlyLayers reports whether a layer starts early before ctx ends.
func (m *labMachine) awaitEarlyLayers(ctx context.Context) bool {
	for ctx.Err() == nil {
		if n, _ := m.earlyLayers(ctx); n > 0 { // after an error, ask again
			return true
		}
		retry.Sleep(ctx, 100*time.Millisecond)
	}
	return false
}

// awaitComplete waits until the machine's images no longer need its node.
func (m *labMachine) awaitComplete(t testing.TB) {
	m.Await("complete images", func() bool {
		n, err := m.earlyLayers(t.Context())
		fatalIf(t, err)
		return n == 0
	})
}
