package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/cmd/internal/probe"
	"github.com/dockchains/dockchain/internal/retry"
)

// watchState says whether "dockchain setup --watch" is monitoring the node, and if so whether the node responds.
type watchState int

const (
	notWatched watchState = iota
	nodeUp
	nodeDown // the node does not respond, so it is removed from hosts.toml; settings that need a restart stay
)

// Watcher keeps the node configured as containerd's mirror only while the node responds. containerd skips a mirror
// that is down, but waits for one that hangs: 30 seconds per request, or forever before version 1.7.
//
// If a Watcher is killed, the next one adopts its hosts.toml files.
type Watcher struct {
	Options
	Log *slog.Logger

	// Every is the interval between health probes.
	Every time.Duration
	// Patience is the probe timeout while the node is up; a busy machine may need seconds. Prompt is the probe timeout
	// while the node is down.
	Patience, Prompt time.Duration

	reported map[string]bool // messages from Plan.Notes that were already logged, to log each only once
}

// resyncInterval is how often a Watcher reapplies its changes, in case they were overwritten, as by k3s on startup.
const resyncInterval = 15 * time.Second

// Run keeps the hosts.toml files in sync with the node's health until ctx ends, and then reverts them. With Strict,
// they are never reverted.
func (w *Watcher) Run(ctx context.Context) error {
	w.reported = map[string]bool{}
	is, looked, able := notWatched, time.Time{}, false
	for {
		no := w.probe(ctx, is)
		if ctx.Err() != nil {
			break
		}
		now, pause := nodeUp, w.Every
		if no != nil && !w.Strict {
			now = nodeDown
		}
		if now != is || time.Since(looked) > resyncInterval {
			err := w.reconcile(now)
			switch {
			case err != nil && !able:
				return err // setup has never succeeded, so it needs an operator
			case err != nil:
				w.Log.Error("containerd's configuration cannot be changed", "err", err)
				pause = resyncInterval
			case now != is && now == nodeUp:
				w.Log.Info("containerd asks the node", "node", w.Registry)
			case now != is:
				w.Log.Warn("the node does not answer: containerd asks the registries", "node", w.Registry, "err", no)
			}
			if err == nil {
				is, looked, able = now, time.Now(), able || now == nodeUp
			}
		}
		retry.Sleep(ctx, pause)
	}
	if w.Strict || is == notWatched {
		return nil
	}
	return w.reconcile(nodeDown)
}

// probe sends GET /v2/ to the node, and returns an error unless it responds properly in time. The last argument, the
// node's last known state, selects the timeout.
func (w *Watcher) probe(ctx context.Context, is watchState) error {
	patience := w.Patience
	if is == nodeDown {
		patience = w.Prompt
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if w.CA == "" {
		return probe.Registry(ctx, w.hostsURL(), nil)
	}
	ca, err := probe.ReadCA(w.CA)
	if err != nil {
		return err
	}
	return probe.Registry(ctx, w.hostsURL(), ca)
}

// reconcile updates containerd's configuration for the given node state.
func (w *Watcher) reconcile(is watchState) error {
	o := w.Options
	o.watch = is
	p, err := For("containerd", o)
	if err != nil {
		return err
	}
	for _, n := range p.Notes {
		if !w.reported[n] {
			w.reported[n] = true
			w.Log.Info("about containerd's configuration", "note", n)
		}
	}
	if !slices.ContainsFunc(p.Files, func(f File) bool { return f.Action != Keep }) {
		return nil
	}
	for _, f := range p.Files {
		if f.Action != Keep {
			w.Log.Debug("changing a file", "file", f.Path, "action", f.Action)
		}
	}
	return p.Apply()
}

// withLeftovers returns the undo record r plus any unrecorded hosts.toml files of the container runtime client that
// have dockchain's marker comments. These are left by a Watcher that was killed or kept its record elsewhere. dir is
// the directory where the returned record belongs.
func (r record) withLeftovers(client, dir string, o Options) (record, error) {
	all, err := recoverRecord(client, dir, o)
	if err != nil {
		return r, err
	}
	r.dir = dir
	r.Files, r.Made = slices.Clone(r.Files), slices.Clone(r.Made)
	for _, w := range all.Files {
		if _, known := r.find(w.Path); known || filepath.Base(w.Path) != hostsTOML {
			continue
		}
		r.Files = append(r.Files, w)
		if made := filepath.Dir(w.Path); !slices.Contains(r.Made, made) {
			r.Made = append(r.Made, made)
		}
	}
	return r, nil
}

// editCRI adds to p the change that k makes to path, a file that containerd reads only at startup. If "setup --watch"
// cannot write the file, as in a container, editCRI adds instructions for the user instead.
func (p *Plan) editCRI(path string, k configPathEditor, o Options, old record) error {
	if err := p.edit(path, k, old); err != nil || o.watch == notWatched || p.Files[len(p.Files)-1].Action == Keep {
		return err
	}
	dir := filepath.Dir(resolveSymlink(path))
	for !exists(dir) {
		dir = filepath.Dir(dir)
	}
	err := unix.Access(dir, unix.W_OK)
	if err == nil {
		p.note("containerd reads %s only at its start: systemctl restart containerd", path)
		return nil
	}
	if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errReadOnly) {
		return fmt.Errorf("%s: %w", dir, err)
	}
	p.Files = p.Files[:len(p.Files)-1]
	p.note("containerd ignores hosts.toml until %s has %s below %s; then restart containerd", path, k.line(),
		formatHeading(k.table)[:len(formatHeading(k.table))-1])
	return nil
}
