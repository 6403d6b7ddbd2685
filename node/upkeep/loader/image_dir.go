package loader

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/node/transport/engine"
)

// containerd's defaults, from containerd-config.toml(5).
const (
	containerdConfigFile = "/etc/containerd/config.toml"
	containerdRoot       = "/var/lib/containerd"
	containerdSocket     = "/run/containerd/containerd.sock"
)

const (
	maxConfigSize  = 1 << 20
	maxConfigFiles = 64
)

// imageDir returns the directory in which a Docker Engine's images take up space. host is the root file system.
//
// Docker does not report containerd's directory, and only root may ask containerd. So imageDir reads the flags and
// configuration of the containerd whose socket Docker connects to. If it finds none, it returns Docker's data
// directory. A containerd that Docker itself has started stores its images there too.
func imageDir(host fs.FS, m engine.Machine) string {
	if m.Containerd == "" {
		return m.Root
	}
	// The last candidate has no flags. It stands for a process that is hidden from this user.
	for _, args := range append(containerdCommands(host), nil) {
		cfg := loadContainerdConfig(host, cmp.Or(flagValue(args, "config", "c"), containerdConfigFile))
		socket := cmp.Or(flagValue(args, "address", "a"), cfg.GRPC.Address, containerdSocket)
		root := cmp.Or(flagValue(args, "root"), cfg.Root, containerdRoot)
		if _, err := fs.Stat(host, fsPath(root)); err == nil && sameSocket(socket, m.Containerd) {
			return root
		}
	}
	return m.Root
}

// sameSocket reports whether two paths are equal, given that /var/run is a link to /run.
func sameSocket(a, b string) bool {
	return strings.TrimPrefix(a, "/var") == strings.TrimPrefix(b, "/var")
}

// fsPath converts an absolute path to the form that [fs.FS] expects.
func fsPath(name string) string { return strings.TrimPrefix(path.Clean(name), "/") }

// containerdCommands returns the arguments of each containerd process. It ignores those of users other than root,
// because anyone can give a process that name.
func containerdCommands(host fs.FS) (all [][]string) {
	processes, _ := fs.Glob(host, "proc/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		line, err := fs.ReadFile(host, dir+"/cmdline")
		args := strings.Split(string(line), "\x00")
		if err != nil || path.Base(args[0]) != "containerd" {
			continue
		}
		if status, _ := fs.ReadFile(host, dir+"/status"); strings.Contains(string(status), "\nUid:\t0\t") {
			all = append(all, args[1:])
		}
	}
	return all
}

// flagValue returns the value of the first flag in args that has one of the given names, or "".
func flagValue(args []string, names ...string) string {
	for i, arg := range args {
		name, value, joined := strings.Cut(arg, "=")
		if !strings.HasPrefix(name, "-") || !slices.Contains(names, strings.TrimLeft(name, "-")) {
			continue
		}
		if !joined && i+1 < len(args) {
			return args[i+1]
		}
		return value
	}
	return ""
}

// containerdConfig holds the settings in containerd's config.toml that locate its data and its socket.
type containerdConfig struct {
	Root    string
	GRPC    struct{ Address string }
	Imports []string
}

// loadContainerdConfig merges a configuration file with those that it imports, which take precedence. It skips files
// that it cannot read.
func loadContainerdConfig(host fs.FS, file string) (merged containerdConfig) {
	files := []string{fsPath(file)}
	for i := 0; i < min(len(files), maxConfigFiles); i++ {
		if st, err := fs.Stat(host, files[i]); err != nil || !st.Mode().IsRegular() || st.Size() > maxConfigSize {
			continue
		}
		var cfg containerdConfig
		if b, err := fs.ReadFile(host, files[i]); err != nil || toml.Unmarshal(b, &cfg) != nil {
			continue
		}
		merged.Root, merged.GRPC = cmp.Or(cfg.Root, merged.Root), cmp.Or(cfg.GRPC, merged.GRPC)
		for _, pattern := range cfg.Imports {
			if !path.IsAbs(pattern) {
				pattern = path.Join(path.Dir(files[i]), pattern)
			}
			found, _ := fs.Glob(host, fsPath(pattern)) // an invalid pattern matches nothing
			files = append(files, slices.DeleteFunc(found, func(f string) bool { return slices.Contains(files, f) })...)
		}
	}
	return merged
}
