package setup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

func TestMountsDir(t *testing.T) {
	t.Parallel()
	const unit, moved = "etc/systemd/system/dockchain-mounts.service", "root = '/disk/containerd'"
	for name, c := range map[string]struct {
		files        map[string]string
		client, want string
	}{
		"one disk":       {nil, "docker", mountpaths.DefaultDir},
		"data disk":      {map[string]string{configFile: moved}, "docker", "/disk/containerd/dockchain-mounts"},
		"podman":         {map[string]string{configFile: moved}, "podman", mountpaths.DefaultDir},
		"installed":      {map[string]string{configFile: moved, unit: "ExecStart=d mounts"}, "docker", mountpaths.DefaultDir},
		"second runtime": {map[string]string{unit: `ExecStart=d mounts --dir "/a 5%%" --containerd /s`}, "podman", "/a 5%"},
	} {
		root := lay(t, c.files)
		must(t, os.Symlink("/dev", filepath.Join(root, "disk"))) // another file system
		if got := MountsDir(root, c.client); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
