package setup

import (
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/cmd/internal/rootfs"
	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// criConfig returns the first of containerd's configurations that has a config_path, or else the first of all.
func (d HostsDir) criConfig() (found criConfig, _ error) {
	// The patterns are those of containerd and k3s, of Talos, of k0s, and of microk8s.
	for _, pattern := range []string{"config.toml", "conf.d/*.toml", "containerd.d/*.toml", "containerd.toml"} {
		files, err := filepath.Glob(filepath.Join(d.Root, d.ConfigDir, pattern))
		if err != nil {
			return found, err
		}
		for _, file := range files {
			c, err := openCRI(file, d.Root, record{})
			if c = c.withBothTables(); c.configPath() != "" {
				return c, nil // also if an import is not mounted
			}
			if found.files != nil {
				continue // it may be an import, which is not valid alone
			}
			if found = c; err != nil {
				return found, err
			}
		}
	}
	return found, nil
}

// configuredDirs returns the directories in containerd's config_path.
func (d HostsDir) configuredDirs() ([]string, error) {
	c, err := d.criConfig()
	return c.dirs(), err
}

func (c criConfig) dirs() []string {
	dirs := filepath.SplitList(c.configPath())
	for i, dir := range dirs {
		dirs[i] = snapRevisionRegexp().ReplaceAllString(filepath.Clean(dir), "$1/current/")
	}
	return dirs
}

// snapRevisionRegexp matches the data directory of a snap's revision, to which the link "current" leads.
var snapRevisionRegexp = lazyregexp.New(`^(/var/snap/[^/]+)/x?[0-9]+/`)

// searchPath returns d.Dir, and the readable directories that containerd searches after it. A _default in d.Dir
// hides these, so their settings must be repeated.
func (d HostsDir) searchPath() []string {
	dirs, _ := d.configuredDirs() // Inspect reports the error
	if len(dirs) == 0 {
		dirs = []string{defaultCerts, dockerCerts} // the default since containerd 2.2
	}
	path := []string{d.Dir}
	if i := slices.Index(dirs, filepath.Clean(d.Dir)); i >= 0 {
		path = append(path, slices.DeleteFunc(dirs[i+1:], func(dir string) bool { return !d.isReadable(dir) })...)
	}
	return path
}

func (d HostsDir) isReadable(dir string) bool {
	_, err := rootfs.ReadDir(d.Root, dir)
	return err == nil
}
