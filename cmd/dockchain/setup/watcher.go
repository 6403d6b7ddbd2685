package setup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/retry"
)

// watchState is whether somebody stays to change what is written, and what the node does.
type watchState int

const (
	notWatched watchState = iota
	nodeUp
	nodeDown // no hosts.toml leads to it; the rest stays, for it counts after a restart alone
)

// Watcher has containerd ask a node only while that answers. containerd does without a
// mirror that is down, but waits for one that hangs: for 30 seconds at each request, before
// 1.7 for ever.
//
// A Watcher that was killed leaves hosts.toml as it is; the next one takes them over.
type Watcher struct {
	Options
	Log *slog.Logger

	// Every is the pause between two questions to the node.
	Every time.Duration
	// Patience is how long an answer may take until the node counts as away: on a busy
	// machine some take seconds. Prompt is how long it may take before it counts as back.
	Patience, Prompt time.Duration

	reported map[string]bool // notes
}

// resyncInterval is how often a Watcher looks whether others changed what it wrote, as k3s does
// when it starts.
const resyncInterval = 15 * time.Second

// Run keeps hosts.toml until the context ends, and takes them out then. With Strict they
// stay all the time, and afterwards.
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
				return err // somebody has to do something first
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

// probe tells why the node gives no answer.
func (w *Watcher) probe(ctx context.Context, is watchState) error {
	patience := w.Patience
	if is == nodeDown {
		patience = w.Prompt
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url(w.Registry)+"/v2/", nil)
	if err != nil {
		return err
	}
	res, err := probeClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusUnauthorized {
		return fmt.Errorf("it returns %s", res.Status)
	}
	return nil
}

// probeClient connects anew each time, as containerd does. Nothing is told to the node and nothing
// taken from it, so its certificate does not matter: containerd may know one that we do not.
var probeClient = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// reconcile brings the files in line with what the node does.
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

// withLeftovers adds the hosts.toml that have lines of ours and are in no record: somebody
// was killed before, or had a record elsewhere.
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

// editCRI is edit for a file that containerd reads when it starts. Who watches the node may
// have no right to change it, as in a container.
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
	p.note("containerd ignores hosts.toml until %s has %s below %s; then restart containerd", path, k.line(), formatHeading(k.table)[:len(formatHeading(k.table))-1])
	return nil
}
