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

// ErrElsewhere tells that the files that count are not here: docker talks to another
// machine, or to one inside this one. Nothing was changed.
var ErrElsewhere = errors.New("this Docker Engine is configured elsewhere")

// User is somebody whose programs run without root and read files of their own.
type User struct {
	Home   string // $HOME
	Config string // $XDG_CONFIG_HOME, or ~/.config
}

// Surroundings are what decides whose configuration a client reads.
type Surroundings struct {
	User
	UID int
	// Runtime is $XDG_RUNTIME_DIR.
	Runtime string
	// Docker is the address of the Engine that the docker command uses, where somebody
	// chose one, and DockerSays who did: "DOCKER_HOST", "docker context build".
	Docker, DockerSays string
}

// Choose completes the options with the user, where the client runs without root.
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

// Both are the places where an earlier setup may have been: the user's, and root's.
func (s Surroundings) Both(o Options) []Options {
	all := []Options{o, o}
	all[0].User = s.underRoot(o.Root)
	if s.UID == 0 {
		slices.Reverse(all)
	}
	return all
}

// underRoot is the user in a file system that begins elsewhere.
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
		return s.UID != 0 && root == "/" && (exists(s.Config, "containerd") || s.Runtime != "" && exists(s.Runtime, "containerd-rootless")), nil
	}
	return s.UID != 0 && root == "/", nil
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// rootless tells whether an Engine is the user's own. It refuses those of others.
func (s Surroundings) rootless(host, from, root string) (bool, error) {
	u, err := url.Parse(host)
	if host == "" || err != nil || from == "" && root != "/" {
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
	return false, fmt.Errorf("%w: %s names %s: run dockchain setup docker on that machine, or here with DOCKER_HOST=unix:///var/run/docker.sock for the Engine of this one", ErrElsewhere, from, host)
}

// desktop is a program whose Engine is in a virtual machine of its own.
type desktop struct {
	socketPattern string // of the path of its socket
	program       string
	// settings is where its registry-mirrors are, and machine how it knows the machine around it.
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
	// Where nobody chose an Engine, its usual socket is a link to that of such a program.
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
		return false, fmt.Errorf("%w: %s names %s, the rootless Docker of user %s: run dockchain setup docker as that user, without sudo", ErrElsewhere, from, path, uid)
	}
	return true, nil
}

// isLocalHost tells whether a name is one of this machine.
func isLocalHost(host string) bool {
	if name, err := os.Hostname(); host == "" || host == "localhost" || err == nil && host == name {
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
