package mounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/api"
)

// pollInterval is how often the service checks for changes to report, and retries an unresponsive node.
const pollInterval = 500 * time.Millisecond

// service holds the state of the mount service. Only one goroutine uses it, except for the reads field, which has its
// own locks.
type service struct {
	Config
	log            *slog.Logger
	reads          *readState
	layers         map[string]*layer // layers that are mounted or about to be, by layer ID
	released       map[string]uint64 // Mount.Offered of removed layers, by ID; only a new pull remounts them
	version        uint64            // version of the last api.MountsPlan applied
	lastUsageCheck time.Time         // when prune last checked which layers podman uses
}

// Run remounts the layers of the previous run, and then mounts what the node requests until ctx is done. The mounts
// outlive Run, but reads of an incomplete layer fail until the next Run.
func Run(ctx context.Context, node Node, cfg Config, log *slog.Logger) error {
	cfg.Grace, cfg.ReadTimeout = cmp.Or(cfg.Grace, time.Minute), cmp.Or(cfg.ReadTimeout, time.Minute)
	if err := MakeStore(cfg.Dir); err != nil {
		return fmt.Errorf("making the store for podman: %w", err)
	}
	unlock, err := lock(cfg.Dir)
	if err != nil {
		return err
	}
	defer unlock()
	s := &service{Config: cfg, log: log, reads: &readState{ctx: ctx, node: node, timeout: cfg.ReadTimeout}, released: map[string]uint64{}}
	if s.layers, err = loadState(cfg.Dir); err != nil {
		return err
	}
	for _, l := range s.sorted() {
		l.lastUsed = time.Now()
		s.recordError(l, s.mount(l))
	}
	s.publish()
	if cfg.Ready != nil {
		cfg.Ready()
	}
	for ctx.Err() == nil {
		if plan, ok := s.sync(ctx); ok {
			s.reconcile(ctx, plan)
		}
	}
	return nil
}

func lock(dir string) (unlock func() error, err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("dockchain mounts is running for %s; stop it first: %w", dir, err), f.Close())
	}
	return f.Close, nil
}

// sync reports the state of the mounts to the node, and waits for the node's next list of layers to mount. It returns
// false if the request fails, or as soon as there is something new to report.
func (s *service) sync(ctx context.Context) (plan api.MountsPlan, ok bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	report, answered := s.report(), make(chan api.MountsPlan, 1)
	failed := make(chan struct{})
	go func() {
		if plan, err := s.reads.node.SyncMounts(ctx, report); err == nil {
			answered <- plan
		} else {
			s.log.Debug("the node does not answer", "err", err)
			close(failed)
		}
	}()
	for {
		select {
		case plan := <-answered:
			return plan, true
		case <-ctx.Done():
			return plan, false
		case <-time.After(pollInterval):
		}
		select {
		case <-failed:
			s.prune()
			return plan, false
		default:
		}
		s.reads.mu.Lock()
		isRead := len(s.reads.firstReads) > 0
		s.reads.mu.Unlock()
		if s.prune() || isRead {
			return plan, false
		}
	}
}

func (s *service) report() api.MountsReport {
	r := api.MountsReport{Dir: s.Dir, Version: s.version, Mounts: []api.MountState{}, Read: s.reads.drainFirstReads()}
	for id, offered := range s.released {
		r.Mounts = append(r.Mounts, api.MountState{ID: id, Offered: offered, State: api.MountReleased})
	}
	for _, l := range s.sorted() {
		m := api.MountState{ID: l.ID, Offered: l.Offered, State: api.MountEarly}
		switch {
		case !l.mounted || !s.ancestorsMounted(l):
			m.State, m.Why = api.MountFailed, cmp.Or(l.failed, "a layer below it is not mounted")
		case l.Plain:
			m.State = api.MountWhole
		}
		r.Mounts = append(r.Mounts, m)
	}
	return r
}

// ancestors returns the IDs of the layers below l, parent first. It returns false if one of them is unknown.
func (s *service) ancestors(l *layer) (ids []string, ok bool) {
	for id := l.Parent; id != ""; id = s.layers[id].Parent { // IDs hash their parents, so there are no cycles
		if s.layers[id] == nil {
			return ids, false
		}
		ids = append(ids, id)
	}
	return ids, true
}

// ancestorsMounted reports whether all layers below l are mounted.
func (s *service) ancestorsMounted(l *layer) bool {
	ids, ok := s.ancestors(l)
	return ok && !slices.ContainsFunc(ids, func(id string) bool { return !s.layers[id].mounted })
}

// sorted returns all layers, with parents before their children.
func (s *service) sorted() []*layer {
	depth := map[string]int{}
	for id, l := range s.layers {
		ids, _ := s.ancestors(l)
		depth[id] = len(ids)
	}
	return slices.SortedFunc(maps.Values(s.layers), func(a, b *layer) int {
		return cmp.Or(cmp.Compare(depth[a.ID], depth[b.ID]), strings.Compare(a.ID, b.ID))
	})
}

// reconcile updates the mounts to match plan, the list of layers that the node wants mounted. Layers missing from it
// stay for as long as podman uses them.
func (s *service) reconcile(ctx context.Context, plan api.MountsPlan) {
	if plan.Version == s.version {
		return
	}
	wanted, released := map[string]api.Mount{}, map[string]uint64{}
	for _, m := range plan.Mounts {
		if err := checkMount(m); err != nil {
			s.log.Warn("the node requested an invalid layer", "err", err)
		} else if offered, ok := s.released[m.ID]; ok && offered == m.Offered {
			released[m.ID] = offered
		} else if wanted[m.ID] = m; s.layers[m.ID] == nil {
			s.layers[m.ID] = &layer{Mount: api.Mount{ID: m.ID, Parent: m.Parent, Digest: m.Digest, Size: m.Size}, Created: time.Now().UTC()}
		}
	}
	for _, l := range s.sorted() {
		if m, ok := wanted[l.ID]; ok {
			s.recordError(l, s.update(ctx, l, m))
		}
	}
	s.version, s.released = plan.Version, released
	s.publish()
}

// recordError stores the result of mounting l, and logs the error if it differs from the previous one.
func (s *service) recordError(l *layer, err error) {
	if err == nil {
		l.failed = ""
	} else if err.Error() != l.failed {
		l.failed = err.Error()
		s.log.Warn("cannot mount a layer", "digest", l.Digest, "err", err)
	}
}

// publish saves the state of all layers, and then lists the usable ones in podman's layers.json.
func (s *service) publish() {
	all := s.sorted()
	usable := slices.DeleteFunc(slices.Clone(all), func(l *layer) bool { return !l.mounted || !l.hiddenAt.IsZero() || !s.ancestorsMounted(l) })
	if err := errors.Join(saveState(s.Dir, all), writeLayersFile(s.Dir, usable)); err != nil {
		s.log.Error("cannot write the list of layers", "err", err)
	}
}

// prune removes the layers that podman does not use, and reports whether it removed any. A layer is first hidden from
// podman for a while, because a pull may have just started to use it.
func (s *service) prune() (removed bool) {
	if len(s.layers) == 0 || time.Since(s.lastUsageCheck) < min(s.Grace/4, 5*time.Second) {
		return false
	}
	s.lastUsageCheck = time.Now()
	users, err := layerUsers(s.Podman)
	if err != nil {
		s.log.Debug("cannot determine which layers podman uses", "err", err)
		return false
	}
	needed, changed := map[string]bool{}, false
	for _, l := range slices.Backward(s.sorted()) {
		switch isNeeded := needed[l.ID] || users[l.ID] != nil || time.Since(l.lastUsed) < s.Grace; {
		case isNeeded:
			needed[l.Parent], changed, l.hiddenAt = true, changed || !l.hiddenAt.IsZero(), time.Time{}
		case l.hiddenAt.IsZero():
			l.hiddenAt, changed = time.Now(), true
		case time.Since(l.hiddenAt) > s.Grace/2:
			s.withdraw(l)
			if err := removeLayer(s.Dir, l.ID); err != nil {
				s.log.Warn("cannot remove a layer", "digest", l.Digest, "err", err)
			}
			delete(s.layers, l.ID)
			s.released[l.ID], removed = l.Offered, true
		}
	}
	if changed || removed {
		s.publish()
	}
	return removed
}

// CheckUnused returns [ErrInUse] if podman images or containers need layers that are mounted in dir. The argument
// podman is podman's storage directory (graphroot).
func CheckUnused(dir, podman string) error {
	layers, err := loadState(dir)
	if err != nil {
		return err
	}
	users, err := layerUsers(podman)
	var names []string
	for id := range layers {
		names = append(names, users[id]...)
	}
	if slices.Sort(names); len(names) > 0 {
		return fmt.Errorf("%w: %s", ErrInUse, strings.Join(slices.Compact(names), ", "))
	}
	return err
}

// Remove unmounts all layers in the state directory dir and deletes it. Before that, it runs the callback named first.
// If the mount service is running in dir, Remove fails without running the callback.
func Remove(dir string, first func() error) error {
	if _, err := os.Stat(filepath.Join(StoreDir(dir), layersFile)); err != nil {
		return first() // dir is missing, or is not the service's directory
	}
	unlock, err := lock(dir)
	if err != nil {
		return err
	}
	defer unlock()
	if err := first(); err != nil {
		return err
	}
	points, _ := filepath.Glob(mountPoint(dir, "*")) // the pattern is valid
	for _, at := range points {
		if err := unmount(at); err != nil {
			return fmt.Errorf("unmounting %s: %w", at, err)
		}
	}
	return os.RemoveAll(dir)
}
