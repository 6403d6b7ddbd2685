package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/mountpaths"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	snapshotterHome  = "/var/lib/dockchain/node"
	containerdSocket = "/run/containerd/containerd.sock"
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

// startNode starts a member of the site, and returns the port of its registry. Machines may share a network.
func (l *snapshotterLab) startNode(m *cluster.Machine, args ...string) (port int) {
	l.machines++
	port = 6000 + l.machines
	m.Install(l.r.binary)
	m.Run("sh", "-c", `cd /usr/local/bin; [ -e dockchain ] || mv "${0##*/}" dockchain`, l.r.binary)
	m.WriteFile("/etc/secret", "the secret of this site")
	m.WriteFile("/etc/node.toml", fmt.Sprintf("[upstream]\ninsecure = [%q]\n", l.registry()))
	m.StartDaemon(append([]string{
		"dockchain", "run", "--home", snapshotterHome, "--config", "/etc/node.toml", "--ready-file", "/run/ready",
		"--site", "lab", "--site-secret", "/etc/secret", "--early-site", "--keep-free", "1GB",
		"--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false",
		"--registry", fmt.Sprint("127.0.0.1:", port), "--api", "127.0.0.1:0", "--bittorrent", "127.0.0.1:0",
	}, args...)...)
	awaitSuccess(m, "test", "-s", "/run/ready")
	return port
}

// startMachine starts containerd and Docker with a snapshotter. Only with ours do they pull through a node. A
// near machine shares the network of the source.
func (l *snapshotterLab) startMachine(t testing.TB, snapshotter string, near bool) *cluster.Machine {
	place := l.source
	if !near {
		var err error
		if place, err = l.net.Public(netns.Link{}); err != nil {
			t.Fatal(err)
		}
	}
	m := cluster.NewStandalone(t, l.programs, place)
	hosts := fmt.Sprintf("server = \"http://%s\"\n", l.registry())
	switch snapshotter {
	case stargz:
		m.StartDaemon(stargz, "serve", "/run/stargz.sock", "/var/lib/containerd/stargz", l.registry())
		awaitSuccess(m, "test", "-S", "/run/stargz.sock")
	case mountpaths.SnapshotterName:
		port := l.startNode(m, "--peer", "/ip4/0.0.0.0/tcp/0", "--bootstrap", fmt.Sprintf("/ip4/%s/tcp/4747", l.source.Addr))
		hosts += fmt.Sprintf("[host.\"http://127.0.0.1:%d\"]\n", port)
		m.StartDaemon("dockchain", "mounts", "--socket", node.SocketPath(snapshotterHome), "--containerd", containerdSocket,
			"--dir", "/var/lib/dockchain/mounts", "--grace", "20s")
		awaitSuccess(m, "sh", "-c", `[ -S "$1" ] && [ "$(dockchain status --site --home "$0" | grep -c ' running')" -ge 2 ]`,
			snapshotterHome, mountpaths.DefaultSnapshotterSocket)
	}
	m.WriteFile("/etc/docker/certs.d/"+l.registry()+"/hosts.toml", hosts)
	m.WriteFile("/etc/containerd/config.toml", fmt.Sprintf(snapshotterConfig, mountpaths.DefaultSnapshotterSocket, snapshotter, l.registry()))
	m.StartDaemon("containerd", "--log-level", "warn")
	awaitSuccess(m, "cri", "pull", l.registry()+"/pause:1")
	m.StartDaemon("dockerd", "--containerd", containerdSocket, "--bridge", "none", "--iptables=false", "--ip6tables=false",
		"--ip-forward=false", "--feature", "containerd-snapshotter=true", "--storage-driver", snapshotter)
	awaitSuccess(m, "docker", "version")

	pod, _ := json.Marshal(map[string]any{ // it has only strings
		"metadata": map[string]any{"name": "app", "namespace": "default"},
		"spec": map[string]any{"hostNetwork": true, "containers": []map[string]any{
			{"name": "app", "image": l.image(), "command": []string{"/usr/bin/python3", "-c", earlyProgram}},
		}},
	})
	m.WriteFile("/etc/pod.json", string(pod))
	return m
}

// runWithDocker and runWithCRI pull the image, and return at the container's first line.
func runWithDocker(m *cluster.Machine, image string) {
	m.Run("bash", "-c", `grep -q ready <(docker run -q --network none "$0" python3 -c "$1" 2>/var/log/daemons/run & exec 2>&-)`, image, earlyProgram)
}

func runWithCRI(m *cluster.Machine) {
	m.Run("sh", "-ec", `cri start /etc/pod.json; until grep -qr ready /var/log/pods; do sleep 0.02; done`)
}
