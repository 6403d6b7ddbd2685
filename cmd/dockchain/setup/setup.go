// Package setup configures container runtimes to pull through a node, and undoes that configuration.
//
//	docker      /etc/docker/certs.d/HOST/hosts.toml                  a [host] table (containerd image store)
//	            /etc/docker/daemon.json                              "registry-mirrors" (classic image store)
//	containerd  /etc/containerd/certs.d/HOST/hosts.toml              a [host] table
//	            /etc/containerd/config.toml                          config_path, if the CRI plugin has none
//	k3s, rke2   /etc/rancher/k3s/registries.yaml                     a mirror endpoint
//	k0s         /etc/k0s/containerd.d/50-dockchain.toml              config_path
//	podman      /etc/containers/registries.conf.d/50-dockchain.conf  also for skopeo and buildah
//	buildkit    /etc/buildkit/buildkitd.toml                         "mirrors" of each registry
//
// With hosts.toml files, the node gets the client's CAs, aliases and insecure registries in /etc/dockchain/registries.
// Rootless clients use files in ~/.config instead (see [User]).
//
// Existing content is preserved byte for byte. JSON is edited in place, and TOML and YAML get a block between two
// marker comments:
//
//	# dockchain setup: begin
//	# dockchain setup: end
//
// A file is left untouched if it does not parse, or if the edit would change its other settings. Nothing is written if
// the client would fail to restart: the change is checked against the client's flags and settings, and validated with
// the client's own program.
//
// An undo record in /etc/dockchain/setup/CLIENT holds the original files and the list of created directories. It is
// saved before the first change, and files are replaced atomically, so [UndoAt] works after a crash at any point.
// A pod cannot keep such a record, and uses [HostsDir].
package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Errors that are reported to the user.
var (
	// ErrUnreadable means that an existing file does not parse, or has settings that conflict with the change. Nothing
	// was changed.
	ErrUnreadable = errors.New("the file was not changed")
	// ErrWouldFail means that the container runtime would fail to restart, because of the planned edits or of its
	// current configuration. Nothing was changed.
	ErrWouldFail = errors.New("nothing was changed, because the client would not start again")
	// ErrNotAllowed means that the user may not access the container runtime's configuration files, usually because
	// root owns them.
	ErrNotAllowed = errors.New("no permission to change the client's configuration")
	// ErrNothing means that UndoAt found no setup to revert.
	ErrNothing = errors.New("nothing was set up here")
	// ErrBadAddress means that a registry address or host name is invalid.
	ErrBadAddress = errors.New("not the address of a registry")
)

// maxFileSize bounds a configuration file, in bytes.
const maxFileSize = 1 << 20

// Options say how to configure a container runtime to pull through a node.
type Options struct {
	// Root is the root of the file system that holds the container runtime's configuration. The default is "/".
	Root string
	// Registry and Mirror are the host:port addresses of the node's registry and of its docker.io mirror.
	Registry, Mirror string
	// Plain is true if the node is on another machine but uses plain HTTP, as with "dockchain run --serve".
	Plain bool
	// NodeElsewhere is true if the node cannot see this machine's files, as in a container. Plain implies it.
	NodeElsewhere bool
	// NodeOfOtherUser is true if the node runs as another user than the setup, as a service does.
	NodeOfOtherUser bool
	// TLS is true if a node on loopback accepts only TLS, as with --registry-cert.
	TLS bool
	// CA is the file that the node writes with --registry-ca. If it is set, hosts.toml files name the node by https,
	// with a copy of that file.
	CA string
	// OpenPushListener makes the node open its push listener, and returns its PEM certificate. A strict setup without
	// CA calls it for registries with their own TLS settings. If it is nil or fails, their pushes lack those settings.
	OpenPushListener func() ([]byte, error)
	// Hosts are the upstream registries to pull through the node.
	Hosts []string
	// AllHosts adds all other registries, where the client allows it. podman, BuildKit and Docker's classic image store
	// do not. It has no effect with Strict.
	AllHosts bool
	// Strict makes the node the only image source, so that the client cannot get refused images from upstream.
	// BuildKit and Docker's classic image store do not support it.
	Strict bool
	// User selects a user's rootless configuration. Nil selects the system-wide files.
	User *User
	// Look finds a program, like exec.LookPath. If it is set, Apply validates changes with dockerd and containerd, and
	// planning queries Docker for its image store.
	Look func(name string) (string, error)

	watch   watchState
	engine  string // address of the Docker Engine; "" if unknown
	pending []File // changes of the plans that are applied first
}

// Clients returns the names of the container runtimes that [For] can configure.
func Clients() []string { return []string{"docker", "containerd", "podman", "buildkit"} }

// Plan lists the file changes that make one container runtime pull through a node, or that undo such a setup.
type Plan struct {
	Client   string   `json:"client"`
	Files    []File   `json:"files"`
	Notes    []string `json:"notes,omitempty"` // caveats and manual steps
	Next     string   `json:"next"`            // how to make the client reload its configuration
	dir      string   // directory that holds the data for undoing this plan
	old      record   // data for undoing the previous run of "dockchain setup"
	lookPath func(string) (string, error)
	pending  []File // as in Options
}

// Values of File.Action.
const (
	Create = "create"
	Change = "change"
	Keep   = "keep" // the file already has the planned content
	Remove = "remove"
)

// File is a configuration file and the change that a [Plan] makes to it.
type File struct {
	Path    string `json:"path"`
	Action  string `json:"action"`
	Content string `json:"content"` // new content; empty if removed

	editor  editor
	current []byte // content on disk; nil if the file is missing
	before  []byte // content without dockchain's edits; nil for no file
	after   []byte // content to write; nil for no file
}

// An editor adds the node to one kind of configuration file, and removes it again.
type editor interface {
	// add returns text with the node added. text is nil if the file does not exist.
	add(text []byte) ([]byte, error)
	// remove returns text without the changes made by add. before is the text that add was given.
	remove(text, before []byte) ([]byte, error)
}

// For returns the file changes that make client, a container runtime such as docker, pull through the node. The plan
// replaces the changes of any earlier setup.
func For(client string, o Options) (Plan, error) {
	for _, addr := range []string{o.Registry, o.Mirror} {
		if err := checkAddress(addr); err != nil {
			return Plan{}, err
		}
	}
	for _, h := range o.Hosts {
		if err := checkHost(h); err != nil {
			return Plan{}, err
		}
	}
	p, old, err := newPlan(client, &o)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Plan{}, err
	}
	if o.Strict && o.User == nil && client != "podman" && slices.Contains(EarlyClients(o.Root), client) {
		return Plan{}, fmt.Errorf("%w, and %s is set up with --early", ErrEarlyAndStrict, client)
	}
	if o.watch != notWatched {
		if old, err = old.withLeftovers(client, p.dir, o); err != nil {
			return Plan{}, fmt.Errorf("setting up %s: %w", client, err)
		}
		p.old = old
	}
	switch client {
	case "docker":
		err = planDocker(&p, o, old)
	case "containerd":
		err = planContainerd(&p, o, old)
	case "podman":
		err = planPodman(&p, o, old)
	case "buildkit":
		err = planBuildkit(&p, o, old)
	default:
		return Plan{}, fmt.Errorf("setting up %q: choose one of %v", client, Clients())
	}
	if err == nil && o.CA != "" && o.watch != nodeDown && !slices.ContainsFunc(p.Files, File.isNodeCA) {
		err = errNoHostsFiles
	}
	if err == nil {
		err = p.revertStale(old)
	}
	if err != nil {
		return Plan{}, fmt.Errorf("setting up %s: %w", client, err)
	}
	return p, nil
}

// newPlan returns an empty plan for client, a container runtime, and the undo record of its previous setup. The error
// is fs.ErrNotExist if there is no record. It also makes o.Root absolute.
func newPlan(client string, o *Options) (Plan, record, error) {
	if o.Root == "" {
		o.Root = "/"
	}
	var err error
	if o.Root, err = filepath.Abs(o.Root); err != nil {
		return Plan{}, record{}, err
	}
	p := Plan{Client: client, Next: nextSteps[client], dir: recordDir(o.Root, client), lookPath: o.Look, pending: o.pending}
	if o.User != nil {
		p.dir = filepath.Join(o.User.Config, "dockchain", "setup", client)
	}
	p.old, err = loadRecord(p.dir, o.Root)
	return p, p.old, err
}

// edit adds to p the change that editor k makes to the file at path, without writing it. old is the undo record of the
// previous setup.
func (p *Plan) edit(path string, k editor, old record) error {
	f := File{Path: path, editor: k}
	var err error
	if f.current, err = p.read(path); err != nil {
		return err
	}
	if f.before, err = old.reverted(path, f.current); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if f.after, err = k.add(f.before); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	p.add(f)
	return nil
}

// read returns the content that the file at path will have when p is applied.
func (p *Plan) read(path string) ([]byte, error) {
	for _, f := range p.pending {
		if f.Path == path {
			return f.after, nil
		}
	}
	return readConfig(path)
}

// has reports whether p plans the file at path.
func (p *Plan) has(path string) bool {
	return slices.ContainsFunc(p.Files, func(f File) bool { return f.Path == path })
}

// note adds a message to p.Notes, unless it is already there.
func (p *Plan) note(format string, args ...any) {
	if n := fmt.Sprintf(format, args...); !slices.Contains(p.Notes, n) {
		p.Notes = append(p.Notes, n)
	}
}

func (p *Plan) add(f File) {
	switch {
	case f.current == nil && f.after == nil:
		return
	case f.after == nil:
		f.Action = Remove
	case f.current == nil:
		f.Action = Create
	case bytes.Equal(f.current, f.after):
		f.Action = Keep
	default:
		f.Action = Change
	}
	f.Content = string(f.after)
	p.Files = append(p.Files, f)
}

// revertStale adds changes to p that revert the files which the previous setup edited, according to old, and which p
// does not touch.
func (p *Plan) revertStale(old record) error {
	for _, w := range old.Files {
		if p.has(w.Path) {
			continue
		}
		if err := p.revert(w, old); err != nil {
			return err
		}
	}
	p.removeCALast()
	return nil
}

func (p *Plan) revert(w recordedFile, old record) error {
	f := File{Path: w.Path, editor: editorFor(w)}
	var err error
	if f.current, err = p.read(w.Path); err != nil {
		return err
	}
	if f.before, err = old.reverted(w.Path, f.current); err != nil {
		return fmt.Errorf("%s: %w", w.Path, err)
	}
	f.after = f.before
	p.add(f)
	return nil
}

// UndoAt returns a plan that reverts a client's setup, system-wide or per user, and preserves all other edits.
func UndoAt(client string, o Options) (Plan, error) {
	p, old, err := newPlan(client, &o)
	if errors.Is(err, fs.ErrNotExist) {
		if old, err = recoverRecord(client, p.dir, o); len(old.Files) == 0 && err == nil {
			err = ErrNothing
		}
	}
	if p.old = old; err == nil {
		err = p.revertStale(old)
	}
	if err != nil {
		return p, fmt.Errorf("undoing the setup of %s: %w", client, err)
	}
	p.Next = nextStepAfterUndo(p, o)
	return p, nil
}

// readConfig reads a configuration file. It returns nil and no error if the file does not exist.
func readConfig(path string) ([]byte, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, wrapPermission(err)
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if err != nil {
		return nil, wrapPermission(err)
	}
	if len(b) > maxFileSize {
		return nil, fmt.Errorf("%s: %w: it is larger than %d bytes", path, ErrUnreadable, maxFileSize)
	}
	if b == nil {
		b = []byte{}
	}
	return b, nil
}

func wrapPermission(err error) error {
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errReadOnly) {
		return fmt.Errorf("%w: %w", ErrNotAllowed, err)
	}
	return err
}

func checkAddress(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host == "" || port == "" || port == "0" {
		return fmt.Errorf("%w: %q: want HOST:PORT", ErrBadAddress, addr)
	}
	return checkHost(addr)
}

// checkHost rejects anything but a valid host[:port], because h is inserted into paths and configuration files.
func checkHost(h string) error {
	if h == "" || len(h) > 253 || h[0] == '.' || h[0] == '-' {
		return fmt.Errorf("%w: %q", ErrBadAddress, h)
	}
	for _, c := range []byte(h) {
		switch {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '.', c == '-', c == ':', c == '[', c == ']', c == '_':
		default:
			return fmt.Errorf("%w: %q", ErrBadAddress, h)
		}
	}
	return nil
}

// urlOf returns an http URL for a loopback address, and an https URL otherwise.
func urlOf(addr string) string {
	if IsLocal(addr) {
		return "http://" + addr
	}
	return "https://" + addr
}

// rootlessHost starts the addresses of this machine inside RootlessKit.
const rootlessHost = "10.0.2.2:"

// url returns the URL at which the client reaches the node's listener addr.
func (o Options) url(addr string) string {
	if o.TLS {
		return "https://" + addr
	}
	if o.Plain || (o.User != nil && strings.HasPrefix(addr, rootlessHost)) {
		return "http://" + addr
	}
	return urlOf(addr)
}

func hostOf(url string) string {
	return strings.TrimPrefix(strings.TrimPrefix(url, "http://"), "https://")
}

// IsLocal reports whether the host of a host:port address is localhost or a loopback IP.
func IsLocal(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || (ip != nil && ip.IsLoopback()))
}
