package setup

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// ErrElsewhere means that the Docker Engine is not configured by local files, for example because it is remote or in a
// VM. Nothing was changed.
var ErrElsewhere = errors.New("this Docker Engine is configured elsewhere")

// User holds the directories of a user whose rootless clients read per-user configuration.
type User struct {
	Home   string // $HOME
	Config string // $XDG_CONFIG_HOME, or ~/.config
}

// Surroundings is the environment that determines whether a container runtime reads system-wide or per-user
// configuration.
type Surroundings struct {
	User
	UID int
	// Runtime is $XDG_RUNTIME_DIR.
	Runtime string
	// Docker is the address of the Engine that the docker CLI uses, if known. DockerSays names the source of that
	// address, such as "DOCKER_HOST" or "docker context build".
	Docker, DockerSays string
}

// Choose returns o with User set if client, a container runtime such as docker, runs rootless and so reads per-user
// configuration.
func (s Surroundings) Choose(client string, o Options) (Options, error) {
	own, err := s.runsAsUser(client, o.Root)
	if err != nil {
		return o, fmt.Errorf("setting up %s: %w", client, err)
	}
	if own {
		o.User = s.underRoot(o.Root)
	}
	if o.Root == "/" {
		o.engine = s.Docker
	}
	return o, nil
}

// Both returns two variants of o, for finding an earlier setup: the per-user one and then the system-wide one. For
// root, the order is reversed.
func (s Surroundings) Both(o Options) []Options {
	all := []Options{o, o}
	all[0].User = s.underRoot(o.Root)
	if s.UID == 0 {
		slices.Reverse(all)
	}
	return all
}

// underRoot returns the user's home and configuration directories, with the path root prepended to each.
func (s Surroundings) underRoot(root string) *User {
	u := s.User
	for _, dir := range []*string{&u.Home, &u.Config} {
		if rel, err := filepath.Rel(root, *dir); err != nil || strings.HasPrefix(rel, "..") {
			*dir = filepath.Join(root, *dir)
		}
	}
	return &u
}

func (s Surroundings) runsAsUser(client, root string) (bool, error) {
	switch client {
	case "docker":
		return s.rootless(s.Docker, s.DockerSays, root)
	case "containerd":
		return s.UID != 0 && root == "/" && (exists(s.Config, "containerd") || (s.Runtime != "" && exists(s.Runtime, "containerd-rootless"))), nil
	}
	return s.UID != 0 && root == "/", nil
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// rootless reports whether the Engine at host is this user's rootless Docker. It returns ErrElsewhere for an Engine
// that is remote, in a VM, or another user's. The from argument says where host was configured, such as "DOCKER_HOST",
// and root is the file system root.
func (s Surroundings) rootless(host, from, root string) (bool, error) {
	u, err := url.Parse(host)
	if host == "" || err != nil || (from == "" && root != "/") {
		return false, nil
	}
	switch u.Scheme {
	case "unix":
		return s.ownSocket(u.Path, from, root)
	case "npipe":
		return false, fmt.Errorf("%w: %s names %s, which is Docker Desktop: %s", ErrElsewhere, from, host, desktops[0].instructions())
	}
	if isLocalHost(u.Hostname()) {
		return false, nil
	}
	return false, fmt.Errorf("%w: %s names %s: run dockchain setup docker on that machine, "+
		"or here with DOCKER_HOST=unix:///var/run/docker.sock for the Engine of this one", ErrElsewhere, from, host)
}

// desktop describes a product, such as Docker Desktop, that runs the Engine in a virtual machine.
type desktop struct {
	socketPattern string // text in the Engine's socket path that identifies the product
	program       string
	// settings describes where to set registry-mirrors. machine is the host's DNS name inside the VM.
	settings, machine string
}

var desktops = []desktop{
	{"/.docker/", "Docker Desktop", "its settings, at Docker Engine", "host.docker.internal"},
	{"/docker-desktop/", "Docker Desktop", "its settings, at Docker Engine", "host.docker.internal"}, // in WSL
	{"/.rd/", "Rancher Desktop", "/etc/docker/daemon.json of its machine, by a provisioning script", "host.rancher-desktop.internal"},
	{"/.colima/", "Colima", "the section docker of colima start --edit", "host.lima.internal"},
	{"/.config/colima/", "Colima", "the section docker of colima start --edit", "host.lima.internal"},
	{"/.lima/", "Lima", "the daemon.json of its machine, which limactl shell opens", "host.lima.internal"},
	{"/.orbstack/", "OrbStack", "its settings, at Docker", "host.docker.internal"},
}

func (d desktop) instructions() string {
	return fmt.Sprintf(`start the node with --mirror 127.0.0.1:5005, and add "registry-mirrors": ["http://%s:5005"] in %s`, d.machine, d.settings)
}

func (s Surroundings) ownSocket(path, from, root string) (bool, error) {
	// The default socket may be a symlink to a desktop product's socket.
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		target = path
	}
	for _, d := range desktops {
		if strings.Contains(path, d.socketPattern) || strings.Contains(target, d.socketPattern) {
			if from == "" {
				from = "/var/run/docker.sock"
			}
			return false, fmt.Errorf("%w: %s names %s, an Engine in the virtual machine of %s: %s", ErrElsewhere, from, target, d.program, d.instructions())
		}
	}
	if strings.HasSuffix(path, "/podman.sock") {
		return false, fmt.Errorf("%w: %s names %s, which is podman: dockchain setup podman", ErrElsewhere, from, path)
	}
	dir := filepath.Dir(path)
	if s.Runtime != "" && dir == filepath.Clean(s.Runtime) {
		return true, nil
	}
	uid, ok := strings.CutPrefix(dir, "/run/user/")
	if !ok {
		return false, nil
	}
	if root == "/" && uid != strconv.Itoa(s.UID) {
		return false, fmt.Errorf("%w: %s names %s, the rootless Docker of user %s: "+
			"run dockchain setup docker as that user, without sudo", ErrElsewhere, from, path, uid)
	}
	return true, nil
}

// isLocalHost reports whether host is a name or IP address of this machine.
func isLocalHost(host string) bool {
	if name, err := os.Hostname(); host == "" || host == "localhost" || (err == nil && host == name) {
		return true
	}
	ip := net.ParseIP(host)
	if ip == nil {
		return false
	}
	addrs, _ := net.InterfaceAddrs()
	return ip.IsLoopback() || slices.ContainsFunc(addrs, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}
