package trustpolicy

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
)

// PolicyFileDeps are the dependencies of [PolicyFile].
type PolicyFileDeps struct {
	Store *store.Store
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
	// OnUpdate is called after the node has rewritten the file. It must not block, and may be nil.
	OnUpdate func()
}

// A PolicyFile holds the last valid contents of trust.toml. Users edit or replace the file by hand, so every read
// checks whether it has changed.
type PolicyFile struct {
	path string
	deps PolicyFileDeps
	log  *slog.Logger

	mu      sync.Mutex
	stamp   fileStamp
	trust   *people.Trust // the last valid policy; nil until the first successful load
	text    []byte
	loadErr error // why the current file could not be loaded
	version int
}

// NewPolicyFile returns the policy stored at path, which it reads on first use. An empty path means an empty policy.
func NewPolicyFile(path string, deps PolicyFileDeps, log *slog.Logger) *PolicyFile {
	return &PolicyFile{path: path, deps: deps, log: log}
}

// People returns the trusted people and the rules. The result is empty if the file has never been valid.
func (f *PolicyFile) People() *people.Trust {
	if trust, _, _ := f.read(); trust != nil {
		return trust
	}
	return &people.Trust{}
}

// Err returns why the current file is invalid, or nil.
func (f *PolicyFile) Err() error {
	_, _, err := f.read()
	return err
}

// fileStamp is the file metadata used to detect changes.
type fileStamp struct {
	exists  bool
	size    int64
	modTime time.Time
}

// read returns the last valid policy and, as changes, a version number that grows when the policy changes. err says
// why the current file is invalid. A missing file is an empty policy.
func (f *PolicyFile) read() (t *people.Trust, changes int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reloadIfChanged()
	return f.trust, f.version, f.loadErr
}

// reloadIfChanged reads the file if it changed. The caller holds mu.
func (f *PolicyFile) reloadIfChanged() {
	now := fileStamp{}
	if f.path != "" {
		info, err := os.Stat(f.path)
		switch {
		case err == nil:
			now = fileStamp{true, info.Size(), info.ModTime()}
		case !errors.Is(err, fs.ErrNotExist):
			f.reportError(fmt.Errorf("%w: %w", api.ErrBadTrustFile, err))
			return
		}
	}
	if now == f.stamp && (f.trust != nil || f.loadErr != nil) {
		return
	}
	f.stamp = now
	trust, text, err := &people.Trust{}, []byte(nil), error(nil)
	if now.exists {
		trust, text, err = readFile(f.path)
	}
	if err == nil {
		trust, err = f.normalize(trust)
	}
	if err != nil {
		f.reportError(fmt.Errorf("%s: %w", f.path, err))
		return
	}
	f.trust, f.text, f.loadErr = trust, text, nil
	f.version++
}

// reportError records a load error, and logs it unless it equals the previous one.
func (f *PolicyFile) reportError(err error) {
	if f.loadErr == nil || f.loadErr.Error() != err.Error() {
		f.log.Error("cannot use the file of people and rules; the last good version applies", "path", f.path, "err", err)
	}
	f.loadErr = err
}

func readFile(path string) (*people.Trust, []byte, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrBadTrustFile, err)
	}
	defer in.Close()
	text, err := typed.ReadRaw(in, api.MaxTrustFile)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrBadTrustFile, err)
	}
	t, err := people.Read(text)
	return t, text, err
}

// update applies change to the policy and, if the result is valid, rewrites the file. The user's comments in the file
// are kept.
func (f *PolicyFile) update(change func(*people.Trust) error) (*people.Trust, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reloadIfChanged()
	if f.path == "" {
		return nil, api.ErrOffline
	}
	if f.loadErr != nil {
		return nil, f.loadErr
	}
	next, err := f.trust.Change(change)
	if err == nil {
		next, err = f.normalize(next)
	}
	if err != nil {
		return nil, err
	}
	text, err := next.Write(f.text)
	if err != nil {
		return nil, err
	}
	if err := replaceFile(f.path, text); err != nil {
		return nil, api.SpaceError(err)
	}
	f.reloadIfChanged()
	if f.loadErr != nil {
		return nil, f.loadErr
	}
	if f.deps.OnUpdate != nil {
		f.deps.OnUpdate()
	}
	return f.trust, nil
}

// replaceFile atomically replaces the file at path, following symlinks.
func replaceFile(path string, text []byte) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return durable.Write(path, text, 0o644)
}

// withoutHost removes this node's registry host from a rule's image pattern. The result may be "*", which matches
// everything that the node serves.
func (f *PolicyFile) withoutHost(images string) string {
	images = image.Meant(images)
	first, rest, more := strings.Cut(images, "/")
	switch {
	case f.deps.IsRegistry == nil || !more || !f.deps.IsRegistry(first):
		return images
	case rest == "":
		return "*"
	}
	return f.withoutHost(rest)
}

// normalize checks the names in t and returns it with this node's registry host removed from its rules.
func (f *PolicyFile) normalize(t *people.Trust) (*people.Trust, error) {
	if err := f.checkNames(t); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(t.Rules, func(r people.Rule) bool { return f.withoutHost(r.Images) != r.Images }) {
		return t, nil
	}
	return t.Change(func(t *people.Trust) error {
		for i := range t.Rules {
			t.Rules[i].Images = f.withoutHost(t.Rules[i].Images)
		}
		return nil
	})
}

// checkNames returns an error if a person in t has the same name as an alias for a different author.
func (f *PolicyFile) checkNames(t *people.Trust) error {
	for _, p := range t.People {
		id, err := f.deps.Store.Alias(p.Name)
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if all := p.Authors(); len(all) > 0 && !slices.Contains(all, id) {
			return fmt.Errorf("%w: %s is %s in the file, but %s in dockchain alias; "+
				"to remove that name, run dockchain alias rm %s",
				api.ErrAliasTaken, p.Name, all[0], id, p.Name)
		}
	}
	return nil
}
