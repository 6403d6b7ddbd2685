// Package setup writes a node into the configuration of the programs that pull
// images, and takes it out again.
//
//	docker      /etc/docker/certs.d/HOST/hosts.toml              a [host] of its own, with containerd's image store
//	            /etc/docker/daemon.json                          "registry-mirrors", with the classic one
//	containerd  /etc/containerd/certs.d/HOST/hosts.toml          a [host] of its own
//	            /etc/containerd/config.toml                      config_path, where the CRI plugin has none
//	k3s, rke2   /etc/rancher/k3s/registries.yaml                 an endpoint of its own
//	k0s         /etc/k0s/containerd.d/50-dockchain.toml          config_path
//	podman      /etc/containers/registries.conf.d/50-dockchain.conf  also for skopeo and buildah
//	buildkit    /etc/buildkit/buildkitd.toml                     "mirrors" of each registry
//
// Clients that run without root have files of their own in ~/.config (User).
//
// What other people wrote in these files stays as it is, byte for byte: JSON is
// changed inside its text, TOML and YAML get a block between two comments,
//
//	# dockchain setup: begin
//	# dockchain setup: end
//
// and a file that does not parse, or would say something else afterwards, is not
// touched. Neither is any if the client would not start again: its flags and other
// settings are compared with the change, and its own program reads the result first.
//
// Beside that a record is kept below /etc/dockchain/setup/CLIENT: what the files were
// like before, and which directories had to be made. It is on the disk before the first
// file changes, and each file appears in one step, so a crash at any point leaves
// something that Undo takes back.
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

// Errors that a person can meet.
var (
	// ErrUnreadable: a file that is there does not parse, or says things that
	// the change would contradict. Nothing was changed.
	ErrUnreadable = errors.New("the file was not changed")
	// ErrWouldFail: the client would not start again with the change, or does not
	// as it is. Nothing was changed.
	ErrWouldFail = errors.New("nothing was changed, because the client would not start again")
	// ErrNotAllowed: the files belong to somebody else, as root.
	ErrNotAllowed = errors.New("no permission to change the client's configuration")
	// ErrNothing: Undo finds no record of a setup.
	ErrNothing = errors.New("nothing was set up here")
	// ErrBadAddress: an address or host that does not name a registry.
	ErrBadAddress = errors.New("not the address of a registry")
)

// maxFileSize bounds a configuration file, in bytes.
const maxFileSize = 1 << 20

// Options say what to write.
type Options struct {
	// Root is where the file system of the client begins. Default "/".
	Root string
	// Registry and Mirror are the host:port of the node's listeners: the mirror's
	// is the one whose names are all docker.io's.
	Registry, Mirror string
	// Plain says that the node speaks plain HTTP though it is on another machine, as it does to those that
	// it serves.
	Plain bool
	// Hosts are the registries that shall be asked through the node first.
	Hosts []string
	// Strict makes the node the only source of images: what it refuses, the client does
	// not get from the registry. Docker cannot be told so.
	Strict bool
	// User is whose own files are written; nil: those of the machine.
	User *User
	// Look finds a program by its name. With it, Apply has dockerd and containerd
	// read what they would get, before anything is written, and Docker is asked how it
	// keeps images.
	Look func(name string) (string, error)

	watch  watchState
	engine string // the address of Docker's Engine; "": not known
}

// DefaultHosts are the registries that are commonly pulled from.
func DefaultHosts() []string {
	return []string{"docker.io", "quay.io", "ghcr.io", "registry.k8s.io", "gcr.io", "public.ecr.aws", "mcr.microsoft.com"}
}

// Clients are the names that For knows.
func Clients() []string { return []string{"docker", "containerd", "podman", "buildkit"} }

// Plan is what is to be done to the files of one client.
type Plan struct {
	Client   string   `json:"client"`
	Files    []File   `json:"files"`
	Notes    []string `json:"notes,omitempty"` // what is not done, and what else is needed
	Next     string   `json:"next"`            // what makes the client heed it
	dir      string   // of the record
	old      record   // of the setup before
	lookPath func(string) (string, error)
}

// What happens to a file.
const (
	Create = "create"
	Change = "change"
	Keep   = "keep" // it says so already
	Remove = "remove"
)

// File is one file of a plan.
type File struct {
	Path    string `json:"path"`
	Action  string `json:"action"`
	Content string `json:"content"` // as it will be; empty if removed

	editor  editor
	current []byte // nil: there is none
	before  []byte // without us; nil: there is none
	after   []byte // nil: there shall be none
}

// editor knows how one sort of file is changed.
type editor interface {
	// add gives the text with the node in it; text is nil where there is no file.
	add(text []byte) ([]byte, error)
	// remove gives the text without what add put there. before is what it was like
	// when add did.
	remove(text, before []byte) ([]byte, error)
}

// For plans the set-up of a client, with what an earlier one wrote taken out.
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
	if err == nil {
		err = p.revertStale(old)
	}
	if err != nil {
		return Plan{}, fmt.Errorf("setting up %s: %w", client, err)
	}
	return p, nil
}

// newPlan is an empty plan, and the record of an earlier setup.
func newPlan(client string, o *Options) (Plan, record, error) {
	if o.Root == "" {
		o.Root = "/"
	}
	var err error
	if o.Root, err = filepath.Abs(o.Root); err != nil {
		return Plan{}, record{}, err
	}
	p := Plan{Client: client, Next: nextSteps[client], dir: recordDir(o.Root, client), lookPath: o.Look}
	if o.User != nil {
		p.dir = filepath.Join(o.User.Config, "dockchain", "setup", client)
	}
	p.old, err = loadRecord(p.dir, o.Root)
	return p, p.old, err
}

// edit plans the change of one file.
func (p *Plan) edit(path string, k editor, old record) error {
	f := File{Path: path, editor: k}
	var err error
	if f.current, err = readConfig(path); err != nil {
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

// note adds what is to be known, once.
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

// revertStale takes out what an earlier setup wrote into files that this one does
// not write.
func (p *Plan) revertStale(old record) error {
	for _, w := range old.Files {
		if slices.ContainsFunc(p.Files, func(f File) bool { return f.Path == w.Path }) {
			continue
		}
		if err := p.revert(w, old); err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) revert(w recordedFile, old record) error {
	f := File{Path: w.Path, editor: editorFor(w)}
	var err error
	if f.current, err = readConfig(w.Path); err != nil {
		return err
	}
	if f.before, err = old.reverted(w.Path, f.current); err != nil {
		return fmt.Errorf("%s: %w", w.Path, err)
	}
	f.after = f.before
	p.add(f)
	return nil
}

// Undo plans to take out what was written below a root, and nothing else.
func Undo(client, root string) (Plan, error) { return UndoAt(client, Options{Root: root}) }

// UndoAt is Undo with the user and the programs of the options.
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

// nextSteps is what makes a client read its configuration.
var nextSteps = map[string]string{
	"docker":     "systemctl reload docker (or send SIGHUP to dockerd)",
	"containerd": "hosts.toml is read at each pull; where config.toml changed: systemctl restart containerd",
	"podman":     "nothing: it is read at each pull",
	"buildkit":   "restart buildkitd; a builder of docker buildx keeps what it was created with",
}

const (
	nextRootless = "systemctl --user restart docker"
	nextSnap     = "snap restart docker"
	nextHosts    = "nothing: Docker reads hosts.toml at each pull"
)

// nextStepAfterUndo is what makes a client forget the node, by the files that had it.
func nextStepAfterUndo(p Plan, o Options) string {
	var all []string
	for _, f := range p.Files {
		then := nextSteps[p.Client]
		switch rel, _ := filepath.Rel(o.Root, f.Path); {
		case p.Client == "docker" && filepath.Base(f.Path) == hostsTOML:
			then = nextHosts
		case o.User != nil && p.Client == "docker":
			then = nextRootless
		case p.Client == "docker" && strings.HasPrefix(rel, "var/snap/"):
			then = nextSnap
		case p.Client == "containerd":
			for _, d := range distributions {
				if rel == d.file || d.certs != "" && strings.HasPrefix(rel, filepath.Dir(d.certs)) {
					then = d.nextStep
				}
			}
		}
		if !slices.Contains(all, then) {
			all = append(all, then)
		}
	}
	if all == nil {
		return "nothing: the files no longer exist, and their record was removed"
	}
	return strings.Join(all, "; ")
}

// readConfig reads a configuration file; nil is one that is not there.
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

// checkHost lets nothing into a path or a file that is not the name of a host.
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

// urlOf is how a listener is asked: in the clear on this machine alone.
func urlOf(addr string) string {
	if IsLocal(addr) {
		return "http://" + addr
	}
	return "https://" + addr
}

// url is how a client asks a listener of the node.
func (o Options) url(addr string) string {
	if o.Plain || o.User != nil && strings.HasPrefix(addr, "10.0.2.2:") { // this machine, as RootlessKit's network has it
		return "http://" + addr
	}
	return urlOf(addr)
}

func hostOf(url string) string {
	return strings.TrimPrefix(strings.TrimPrefix(url, "http://"), "https://")
}

// IsLocal tells whether an address is of this machine's loopback.
func IsLocal(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}
