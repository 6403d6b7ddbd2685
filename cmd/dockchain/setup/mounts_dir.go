package setup

import (
	"cmp"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/cmd/dockchain/setup/started"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// MountsDir returns the directory of the mount service on the machine at root. An existing installation keeps its own.
// A new one for Docker or containerd goes to containerd's disk, because it takes the layers of ordinary images too.
func MountsDir(root, client string) string {
	if unit, _ := readConfig(UnitOf(root)); unit != nil {
		_, dir, ok := cutLast(parseMountsUnit(unit).command, " --dir ")
		if !ok {
			return mountpaths.DefaultDir
		}
		if plain, err := strconv.Unquote(dir); err == nil {
			dir = plain
		}
		return strings.NewReplacer("$$", "$", "%%", "%").Replace(dir)
	}
	usual, data := filepath.Join(root, mountpaths.DefaultDir), containerdRoot(root)
	if client == "podman" || exists(usual, "store") || deviceOf(usual) == deviceOf(filepath.Join(root, data)) {
		return mountpaths.DefaultDir
	}
	return filepath.Join(data, filepath.Base(mountpaths.DefaultDir))
}

func containerdRoot(root string) string {
	flags, _ := started.Containerd(root, readConfig) // planning reports both errors
	if f, ok := flags.Find("root"); ok && filepath.IsAbs(f.Value) {
		return f.Value
	}
	c, _ := openContainerd(root)
	dir, _ := c.merged(nil)["root"].(string)
	return cmp.Or(dir, "/var/lib/containerd")
}

// deviceOf identifies the file system on which path is, or would be created.
func deviceOf(path string) uint64 {
	var s syscall.Stat_t
	for syscall.Stat(path, &s) != nil && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	return uint64(s.Dev)
}
