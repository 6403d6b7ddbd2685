package setup

import (
	"errors"
	"net"
	"slices"
	"strings"
)

// A Bypass describes a container runtime that can still download an image from elsewhere when the node refuses it.
type Bypass struct {
	Client string
	Cause  string
	Fix    string // command that closes the bypass, or manual instructions
	// Broken is true if the runtime was set up with --strict, so its user wrongly believes that it pulls only from the
	// node.
	Broken bool
}

// clientPrograms maps each container runtime to the executables that read its configuration.
var clientPrograms = map[string][]string{
	"docker":     {"docker", "dockerd"},
	"containerd": {"containerd", "nerdctl", "k3s", "rke2", "k0s", "microk8s"},
	"podman":     {"podman", "skopeo", "buildah", "crio"},
	"buildkit":   {"buildkitd"},
}

// Bypasses returns the installed or configured container runtimes that can pull images without going through the node.
// o.Registry is the node's address, or empty if that is unknown.
func (s Surroundings) Bypasses(o Options) []Bypass {
	var setups []Standing
	for _, place := range s.Both(o) {
		setups = append(setups, Stands(place)...)
	}
	var all []Bypass
	for _, client := range Clients() {
		own := slices.DeleteFunc(slices.Clone(setups), func(st Standing) bool { return st.Client != client })
		if len(own) > 0 || isInstalled(client, o) {
			all = append(all, s.bypassesOf(client, own, o)...)
		}
	}
	return all
}

func (s Surroundings) bypassesOf(client string, setups []Standing, o Options) []Bypass {
	byName := "name the node in every image, as in localhost:5000/docker.io/library/debian"
	if IsLocal(o.Registry) {
		byName = strings.Replace(byName, "localhost:5000", localName(o.Registry), 1)
	}
	o, err := s.Choose(client, o)
	unset := Standing{Client: client, User: o.User != nil}
	switch {
	case errors.Is(err, ErrElsewhere):
		return []Bypass{{Client: client, Cause: ErrElsewhere.Error(), Fix: "dockchain setup docker says where"}}
	case client == "buildkit":
		return []Bypass{{Client: client, Cause: "it always falls back to the registry", Fix: byName}}
	case client == "docker" && hasClassicStore(o):
		return []Bypass{{
			Client: client,
			Cause:  "with its classic image store, it always falls back to the registry",
			Fix:    "switch to the containerd image store, then run " + unset.strictCommand() + "; or " + byName,
			Broken: slices.ContainsFunc(setups, func(st Standing) bool { return st.Strict && st.User == unset.User }),
		}}
	}
	var all []Bypass
	configured := false
	for _, st := range setups {
		// Rootless podman also reads the system-wide files.
		configured = configured || st.User == unset.User || (client == "podman" && !st.User)
		b := Bypass{Client: client}
		switch {
		case st.Leak != "":
			b.Cause, b.Broken = st.Leak, true
		case st.usesOtherNode(o.Registry):
			b.Cause = "it uses another node, at " + st.Node
			st.Node, st.Plain = "", false
		case !st.Strict:
			b.Cause = "it falls back to the registry when the node refuses an image"
		default:
			continue
		}
		b.Fix = st.strictCommand()
		all = append(all, b)
	}
	if !configured {
		all = append(all, Bypass{Client: client, Cause: "it is not set up to use the node", Fix: unset.strictCommand()})
	}
	return all
}

func isInstalled(client string, o Options) bool {
	return slices.ContainsFunc(clientPrograms[client], func(program string) bool {
		if o.Look != nil {
			if _, err := o.Look(program); err == nil {
				return true
			}
		}
		return anyExists(o.Root, "usr/bin/"+program, "usr/sbin/"+program, "usr/local/bin/"+program)
	})
}

// hasClassicStore reports whether Docker uses its classic image store rather than containerd's. The classic store
// ignores hosts.toml.
func hasClassicStore(o Options) bool {
	o.Strict = true
	return errors.Is(planDocker(&Plan{}, o, record{}), ErrNotHeld)
}

// usesOtherNode reports whether the container runtime is configured to pull from a different node than the one
// listening at the address registry. It returns false if the addresses do not settle the question.
func (s Standing) usesOtherNode(registry string) bool {
	host, port, _ := net.SplitHostPort(s.Node)
	if s.Plain && !s.User && net.ParseIP(host) != nil { // rootless clients have their own address for this machine
		return !isLocalHost(host)
	}
	return IsLocal(s.Node) && IsLocal(registry) && !strings.HasSuffix(registry, ":"+port)
}

// Command returns the "dockchain setup" command line for the container runtime that s describes. Callers append flags
// such as --undo.
func (s Standing) Command() string {
	if s.User {
		return "dockchain setup " + s.Client
	}
	return "sudo dockchain setup " + s.Client
}

// strictCommand returns the "dockchain setup" command line with --strict, which makes the node this container
// runtime's only image source.
func (s Standing) strictCommand() string {
	command := s.Command() + " --strict" + s.addressFlags(false)
	if s.Client == "podman" { // the other clients keep every registry that already has a directory
		command += s.hostFlags()
	}
	return command
}
