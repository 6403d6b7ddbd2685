package trustpolicy

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/typed"
)

// policyFile is trust.toml as it was read last. People edit it by hand, or copy another one over
// it, so it is looked at whenever it is asked.
type policyFile struct {
	path      string
	log       *slog.Logger
	normalize func(*people.Trust) (*people.Trust, error) // reads it as it is meant at this node

	mu      sync.Mutex
	stamp   fileStamp
	trust   *people.Trust // nil before it was read once
	text    []byte
	loadErr error // why what is there now is not what counts
	version int
}

// fileStamp tells whether a file is another one than before.
type fileStamp struct {
	exists  bool
	size    int64
	modTime time.Time
}

// read gives what counts now, and how often that changed; err is why the file as it is now
// does not count. Without a file nobody is trusted and nothing asked.
func (f *policyFile) read() (t *people.Trust, changes int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reloadIfChanged()
	return f.trust, f.version, f.loadErr
}

// reloadIfChanged reads the file if it changed. The caller holds mu.
func (f *policyFile) reloadIfChanged() {
	now := fileStamp{}
	if f.path != "" {
		info, err := os.Stat(f.path)
		switch {
		case err == nil:
			now = fileStamp{true, info.Size(), info.ModTime()}
		case !errors.Is(err, fs.ErrNotExist):
			f.reportError(fmt.Errorf("%w: %w", people.ErrBadFile, err))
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

// reportError tells once what is wrong.
func (f *policyFile) reportError(err error) {
	if f.loadErr == nil || f.loadErr.Error() != err.Error() {
		f.log.Error("cannot use the file of people and rules; the last good version applies", "path", f.path, "err", err)
	}
	f.loadErr = err
}

func readFile(path string) (*people.Trust, []byte, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", people.ErrBadFile, err)
	}
	defer in.Close()
	text, err := typed.ReadRaw(in, people.MaxFile)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", people.ErrBadFile, err)
	}
	t, err := people.Read(text)
	return t, text, err
}

// update writes another file, if the change can be. What a person wrote into it besides
// stays.
func (f *policyFile) update(change func(*people.Trust) error) (*people.Trust, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reloadIfChanged()
	if f.path == "" {
		return nil, errdefs.ErrOffline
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
		return nil, errdefs.SpaceError(err)
	}
	f.reloadIfChanged()
	if f.loadErr != nil {
		return nil, f.loadErr
	}
	return f.trust, nil
}

// replaceFile writes a file whole or not at all, where a link leads.
func replaceFile(path string, text []byte) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return durable.Write(path, text, 0o644)
}
