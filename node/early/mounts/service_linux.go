package mounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/singleflight"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

// pollInterval is how often the service checks for changes to report, and retries an unresponsive node.
const pollInterval = 500 * time.Millisecond

// arrivalPollInterval replaces pollInterval while layers arrive, so that the node soon learns what containers read.
const arrivalPollInterval = 200 * time.Millisecond

// service holds the state of the mount service.
type service struct {
	Config
	log        *slog.Logger
	checkErr   error // the result of Check; if set, no new layer is mounted
	reads      *readState
	state      *stateFile
	complete   *completeLayers
	snapshots  *snapshotter.Snapshotter // nil unless the service serves containerd
	draining   atomic.Bool              // the service is about to stop, so containerd gets no new mounts
	inflating  singleflight.Group       // runs ensureTar, by layer ID
	nodeHungAt atomic.Pointer[time.Time]

	// mu is held during requests to the node, so nothing that an ordinary image needs may take it.
	mu             sync.Mutex
	layers         map[string]*layer // layers that are mounted or about to be, by layer ID
	released       map[string]uint64 // Mount.Offered of removed layers, by ID; only a new pull remounts them
	version        uint64            // version of the last api.MountsPlan applied
	changed        bool              // there is something new to report
	lastUsageCheck time.Time         // when prune last checked which layers are used
}

// Run remounts the layers of the previous run, and then mounts what the node requests until ctx is done. The mounts
// outlive Run. If systemd can keep their connections, reads of incomplete layers wait for the next Run. Otherwise Run
// first lets those layers arrive.
func Run(ctx context.Context, node Node, cfg Config, log *slog.Logger) error {
	cfg.Grace, cfg.ReadTimeout = cmp.Or(cfg.Grace, time.Minute), cmp.Or(cfg.ReadTimeout, time.Minute)
	checkErr := Check(cfg.Dir)
	if checkErr != nil {
		if cfg.Containerd == "" && !errors.Is(checkErr, errSharedInodes) {
			return checkErr
		}
		// The service goes on, because containerd starts nothing without its snapshotter.
		log.Warn("layers are unpacked instead of mounted", "err", checkErr)
	}
	if err := MakeStore(cfg.Dir); err != nil {
		return fmt.Errorf("making the store for podman: %w", err)
	}
	unlock, err := lock(cfg.Dir)
	if err != nil {
		return err
	}
	defer unlock()
	reading, stopReading := context.WithCancel(context.WithoutCancel(ctx))
	defer stopReading()
	working, stopWorking := context.WithCancel(reading)
	defer stopWorking()
	state, planned, complete, err := openState(cfg.Dir)
	if err != nil {
		return err
	}
	defer func() {
		err := state.saveComplete(nil) // makes up for a write that has failed
		if err != nil {
			log.Warn("cannot save the layers", "err", err)
		}
	}()
	s := &service{
		checkErr: checkErr,
		state:    state,
		layers:   planned,
		complete: newCompleteLayers(cfg.Dir, complete, state, checkErr, log),
		Config:   cfg,
		log:      log,
		reads:    &readState{ctx: reading, node: node, dir: cfg.Dir, timeout: cfg.ReadTimeout},
		released: map[string]uint64{},
	}
	files := takeInherited()
	s.restore(files.conns)
	defer context.AfterFunc(ctx, func() {
		if storeSize() == 0 {
			s.draining.Store(true)
			s.drain(working)
			if os.Getenv("NOTIFY_SOCKET") == "" { // nothing may ever start the service again
				s.abandonArrivals(working)
			}
		}
		stopWorking()
	})()
	if err := s.serve(working, files.socket); err != nil || storeSize() == 0 {
		return err
	}
	return s.storeConns()
}

// serve follows the node's plans, and answers containerd, until ctx is done. socket is that of systemd, or nil.
func (s *service) serve(ctx context.Context, socket *os.File) error {
	g, ctx := errgroup.WithContext(ctx)
	if s.Containerd != "" {
		content, err := snapshotter.Containerd(s.Containerd).OpenContent()
		if err != nil {
			return err
		}
		defer content.Close()
		s.snapshots, err = snapshotter.New(mountpaths.SnapshotterDir(s.Dir), s, s.complete, content)
		if err != nil {
			return err
		}
		defer s.snapshots.Close()
		listener, err := listen(socket, s.Listen)
		if err != nil {
			return err
		}
		g.Go(func() error { return s.snapshots.Serve(ctx, listener, s.log) })
		g.Go(func() error { s.complete.run(ctx, s.snapshots, content); return nil })
		g.Go(func() error { s.settleLayers(ctx); return nil })
	}
	if s.Ready != nil {
		s.Ready()
	}
	for ctx.Err() == nil {
		if plan, ok := s.sync(ctx); ok {
			s.reconcile(ctx, plan)
		}
	}
	return g.Wait()
}

// restore mounts the layers of the previous run.
func (s *service) restore(conns map[string]*os.File) {
	s.resumeConns(conns)
	for _, l := range s.sorted() {
		if l.lastUsed = time.Now(); l.File != "" && l.pieces == nil {
			s.recordError(l, s.mount(l))
		}
	}
	s.publish()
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
	var failed atomic.Bool
	go func() {
		if plan, err := s.reads.node.SyncMounts(ctx, report); err == nil {
			answered <- plan
		} else if ctx.Err() == nil {
			s.log.Debug("the node does not answer", "err", err)
			failed.Store(true)
		}
	}()
	interval := pollInterval
	if slices.ContainsFunc(report.Mounts, func(m api.MountState) bool { return m.State == api.MountEarly }) {
		interval = arrivalPollInterval
	}
	for {
		select {
		case plan := <-answered:
			return plan, true
		case <-ctx.Done():
			return plan, false
		case <-time.After(interval):
		}
		if s.poll(ctx) || failed.Load() {
			return plan, false
		}
	}
}

// poll prunes unused layers, and reports whether there is something new for the node.
func (s *service) poll(ctx context.Context) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prune(ctx)
	s.reads.mu.Lock()
	defer s.reads.mu.Unlock()
	return s.changed || len(s.reads.firstReads) > 0
}

func (s *service) report() api.MountsReport {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed = false
	r := api.MountsReport{
		Dir:         s.Dir,
		Version:     s.version,
		Mounts:      []api.MountState{},
		Read:        s.reads.drainFirstReads(),
		Snapshotter: s.snapshots != nil,
		Users:       map[string][]string{},
	}
	// Without any verdicts, the node verifies its layers itself. That also finds a blob that is damaged on its disk.
	if !s.hasLayer(func(l *layer) bool { return !l.Whole && l.settleErr != nil }) {
		r.Verdicts = map[string]string{}
	}
	for id, offered := range s.released {
		r.Mounts = append(r.Mounts, api.MountState{ID: id, Offered: offered, State: api.MountReleased})
	}
	for _, l := range s.sorted() {
		m := api.MountState{ID: l.ID, Offered: l.Offered, State: api.MountEarly}
		if r.Verdicts != nil && l.verdict != nil {
			r.Verdicts[l.ID] = *l.verdict
		}
		if l.Broken != "" && len(l.Users) > 0 {
			r.Users[l.ID] = slices.Clone(l.Users)
		}
		switch {
		case l.Chain != "" && !l.isAttached(): // containerd has yet to ask for it
		case !l.mounted || !s.ancestorsMounted(l):
			m.State, m.Why = api.MountFailed, cmp.Or(l.failed, "a layer below it is not mounted")
		case l.Plain:
			if m.State = api.MountWhole; l.settleErr != nil {
				m.Why = "cannot unpack it for containerd: " + l.settleErr.Error()
			}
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

// hasLayer reports whether any layer matches. The caller holds mu.
func (s *service) hasLayer(match func(*layer) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.layers)), match)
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
// stay for as long as they are used.
func (s *service) reconcile(ctx context.Context, plan api.MountsPlan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if plan.Version == s.version {
		return
	}
	wanted, released := map[string]api.Mount{}, map[string]uint64{}
	for _, m := range plan.Mounts {
		if err := checkPlanned(m); err != nil {
			s.log.Warn("the node requested an invalid layer", "err", err)
		} else if offered, ok := s.released[m.ID]; ok && offered == m.Offered {
			released[m.ID] = offered
		} else if l := s.track(m); l.Offered <= plan.Version { // Attach may have overtaken the plan
			wanted[m.ID], l.Holds, l.stranded = m, plan.Holds[m.ID], slices.Contains(plan.Stranded, m.ID)
		}
	}
	var appearing []*layer
	for _, l := range s.sorted() {
		if m, ok := wanted[l.ID]; ok {
			if !s.isListed(l) && m.Offered != l.Offered {
				appearing = append(appearing, l)
			}
			if s.version == 0 {
				l.failed = "" // retry: the node's disk may have been missing at boot
			}
			s.recordError(l, s.update(ctx, l, m))
		} else {
			l.unplanned, l.stranded = l.Offered <= plan.Version, false
		}
	}
	for _, l := range appearing {
		if l.Chain == "" && !l.Expires.IsZero() && time.Now().After(l.Expires) { // podman is pulling it itself
			l.lastUsed, l.hiddenAt = time.Time{}, time.Now()
		}
	}
	s.version, s.released = plan.Version, released
	s.publish()
}

// track returns the layer that m describes, and adds it if it is new.
func (s *service) track(m api.Mount) *layer {
	if s.layers[m.ID] == nil {
		s.layers[m.ID] = &layer{
			Mount:   api.Mount{ID: m.ID, Parent: m.Parent, Chain: m.Chain, Digest: m.Digest, Size: m.Size},
			Nested:  true,
			Created: time.Now().UTC(),
		}
		delete(s.released, m.ID)
	}
	return s.layers[m.ID]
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

// isListed reports whether podman should see l.
func (s *service) isListed(l *layer) bool {
	return l.Chain == "" && l.mounted && l.hiddenAt.IsZero() && s.ancestorsMounted(l)
}

// publish saves the state of all layers, and then shows the usable ones to podman.
func (s *service) publish() {
	all := s.sorted()
	errs := []error{s.state.savePlanned(all)}
	var listed []*layer
	for _, l := range all {
		if s.isListed(l) {
			listed, errs = append(listed, l), append(errs, linkLayer(s.Dir, l))
		} else if l.Nested {
			errs = append(errs, unlinkLayer(s.Dir, l))
		}
	}
	if err := errors.Join(append(errs, writeLayersFile(s.Dir, listed))...); err != nil {
		s.log.Error("cannot write the list of layers", "err", err)
	}
}
