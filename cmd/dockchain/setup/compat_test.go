package setup

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Setups by earlier releases can be undone, including those with a relative root, which these releases could not undo.
func TestUndoOfEarlierReleases(t *testing.T) {
	t.Parallel()
	const dir = "etc/dockchain/setup/"
	root := lay(t, map[string]string{
		mainConfig: "version = 2\nroot = \"/edited\"\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\n  config_path = \"/etc/containerd/certs.d\" # dockchain setup: was \"\"\n",
		"etc/containerd/certs.d/quay.io/hosts.toml": "# dockchain setup: begin\n[host.\"http://127.0.0.1:5000\"]\n  capabilities = [\"pull\", \"resolve\"]\n# dockchain setup: end\n",
		dir + "containerd/0123456789ab-config.toml": "version = 2\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\n  config_path = \"\"\n",
		dir + "containerd/record.json": `{"version": 1, "files": [
			{"path": "fs/etc/containerd/config.toml", "before": "0123456789ab-config.toml", "after": "00", "added": ["config_path"]},
			{"path": "fs/etc/containerd/certs.d/quay.io/hosts.toml", "after": "00"}],
			"made": ["fs/etc/containerd/certs.d", "fs/etc/containerd/certs.d/quay.io", "fs/etc/dockchain", "fs/etc/dockchain/setup", "fs/etc/dockchain/setup/containerd"]}`,
		daemonJSON: "{\n  \"registry-mirrors\": [\"http://127.0.0.1:5005\"],\n  \"mtu\": 1400\n}\n",
		dir + "docker/record.json": `{"version": 1, "files": [{"path": "etc/docker/daemon.json", "after": "00", "added": ["http://127.0.0.1:5005"]}],
			"made": ["etc/dockchain", "etc/dockchain/setup", "etc/dockchain/setup/docker"]}`,
	})
	want := tree(t, lay(t, map[string]string{
		mainConfig: "version = 2\nroot = \"/edited\"\n[plugins.\"io.containerd.grpc.v1.cri\".registry]\n  config_path = \"\"\n",
		daemonJSON: "{\n  \"mtu\": 1400\n}\n",
	}))
	undo(t, "containerd", root)
	undo(t, "docker", root)
	if d := cmp.Diff(want, tree(t, root)); d != "" {
		t.Errorf("%s: %s", filepath.Base(root), d)
	}
}
