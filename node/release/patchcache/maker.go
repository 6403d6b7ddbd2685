package patchcache

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image/patch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/press"
)

const (
	// maxShare is the largest patch that is kept, relative to its target. Below goodShare, no other base is tried.
	maxShare, goodShare = 0.8, 0.25
	// maxTries limits the bases that are tried for a target in advance.
	maxTries = 3
	// maxPlans limits the plans that wait, and maxRequests the patches that peers wait for.
	maxPlans, maxRequests = 64, 16
	// defaultMakeRate is the assumed speed, in bytes of target per second. A measured one counts for makeRateTTL.
	defaultMakeRate, makeRateTTL = 5 << 20, time.Hour
	// sweepInterval is how long a patch can outlast its layers.
	sweepInterval = time.Minute
)

// A Task is a target, and the bases to try for it, the likeliest first.
type Task struct {
	Target digest.Digest
	Bases  []digest.Digest
}

// A Plan returns the tasks for a new image. It runs in the background.
type Plan func(context.Context) []Task

// A request is a patch that is being made, or that a peer waits for.
type request struct {
	Pair
	size  int64
	began time.Time // zero while it waits
	done  chan struct{}
}

// A Maker makes patches, one at a time and at a low priority.
type Maker struct {
	cache     *Cache
	disk      Disk
	scheduler *Scheduler
	log       *slog.Logger
	plans     chan Plan
	wake      chan struct{}

	mu         sync.Mutex
	requests   []*request // the first may be running
	rate       float64
	measuredAt time.Time
}

// NewMaker returns a Maker that fills cache while [Maker.Run] runs.
func NewMaker(cache *Cache, disk Disk, scheduler *Scheduler, log *slog.Logger) *Maker {
	return &Maker{
		cache:     cache,
		disk:      disk,
		scheduler: scheduler,
		log:       log,
		plans:     make(chan Plan, maxPlans),
		wake:      make(chan struct{}, 1),
	}
}

// Prepare has the patches of a plan made in advance. If too many plans wait, it drops the oldest, whose patches peers
// are the least likely to need. They can still request them.
func (m *Maker) Prepare(plan Plan) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.plans) == maxPlans {
		select {
		case <-m.plans:
		default: // Run has taken them all meanwhile
		}
	}
	m.plans <- plan // this cannot block, because senders hold mu
}

// IsPatchable reports whether d is a stored layer of a kind that has patches: a tar, with gzip or without compression.
func (c *Cache) IsPatchable(d digest.Digest) bool {
	if !isSHA256(d) {
		return false
	}
	f, err := c.layers.Open(d)
	if err != nil {
		return false
	}
	defer f.Close()
	var head [press.HeadSize]byte
	_, err = f.ReadAt(head[:], 0)
	return err == nil && (patch.IsGzip(head[:]) || !press.IsCompressed(head[:]))
}

// Estimate returns how long a [Maker.Request] for p would take. isQueued means that it would cause no further work.
func (m *Maker) Estimate(p Pair) (wait time.Duration, isQueued bool) {
	size, _ := m.cache.layers.Stat(p.Target) // the request fails at once
	m.mu.Lock()
	defer m.mu.Unlock()
	rate := m.rate
	if time.Since(m.measuredAt) > makeRateTTL {
		rate = defaultMakeRate
	}
	timeFor := func(size int64) time.Duration { return time.Duration(float64(size) / rate * float64(time.Second)) }
	wait = m.scheduler.delay()
	for _, r := range m.requests {
		left := timeFor(r.size)
		if !r.began.IsZero() {
			left = max(left-time.Since(r.began), left/10)
		}
		wait += left
		if r.Pair == p {
			return wait, true
		}
	}
	return wait + timeFor(size), false
}

// Request has the patch for p made before those of plans. The channel closes once the cache has it, or never will.
func (m *Maker) Request(p Pair) <-chan struct{} {
	size, err := m.cache.layers.Stat(p.Target)
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.IndexFunc(m.requests, func(r *request) bool { return r.Pair == p }); i >= 0 {
		return m.requests[i].done
	}
	r := &request{Pair: p, size: size, done: make(chan struct{})}
	if err != nil || len(m.requests) == maxRequests {
		close(r.done)
		return r.done
	}
	m.requests = append(m.requests, r)
	select {
	case m.wake <- struct{}{}:
	default:
	}
	return r.done
}

// Run makes patches, and removes those of layers that are gone, until ctx ends.
func (m *Maker) Run(ctx context.Context) {
	sweep := time.NewTicker(sweepInterval)
	defer sweep.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-sweep.C:
			m.cache.Sweep()
		case <-m.wake:
			m.serveRequests(ctx)
		case plan := <-m.plans:
			m.yield(ctx)
			for _, task := range plan(ctx) {
				m.perform(ctx, task)
			}
		}
	}
}

// perform tries the bases of a task until one gives a good patch.
func (m *Maker) perform(ctx context.Context, task Task) {
	for _, base := range task.Bases[:min(len(task.Bases), maxTries)] {
		p := Pair{base, task.Target}
		m.serveRequests(ctx)
		m.Request(p)
		m.serveRequests(ctx)
		if s, ok := m.cache.Step(p); ok && float64(s.Size) < goodShare*float64(s.TargetSize) {
			return
		}
	}
}

func (m *Maker) serveRequests(ctx context.Context) {
	for r := m.first(); r != nil; r = m.first() {
		if !m.cache.IsKnown(r.Pair) {
			err := m.make(ctx, r)
			m.log.Debug("tried to make a patch", "base", r.Base, "digest", r.Target, "err", err)
		}
		m.mu.Lock()
		m.requests = m.requests[1:]
		m.mu.Unlock()
		close(r.done)
	}
}

func (m *Maker) first() *request {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.requests) == 0 {
		return nil
	}
	return m.requests[0]
}

// yield waits while the scheduler is held, and returns how long that took.
func (m *Maker) yield(ctx context.Context) (waited time.Duration) {
	for delay := m.scheduler.delay(); delay > 0 && retry.Sleep(ctx, delay); delay = m.scheduler.delay() {
		waited += delay
	}
	return waited
}

// make stores the patch of r, or the reason why it has none if that is lasting. It gives up if the disk needs the
// scratch space. A peer can then request the patch again.
func (m *Maker) make(ctx context.Context, r *request) error {
	release, err := acquire(ctx, m.scheduler.making)
	if err != nil {
		return err
	}
	defer release()
	m.yield(ctx)
	scratch, ctx := m.disk.NewScratch(ctx)
	defer scratch.Release()
	ws, began := patch.Workspace{Dir: m.disk.StagingDir(), Grow: scratch.Grow}, time.Now()
	m.update(func() { r.began = began })
	ws.Yield = func() {
		if waited := m.yield(ctx); waited > 0 {
			m.update(func() { r.began = r.began.Add(waited) })
		}
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		lowerPriority()
		err = m.cache.Put(r.Pair, int64(maxShare*float64(r.size)), func(w io.Writer) error { return m.write(ctx, ws, w, r.Pair) })
	})
	wg.Wait()
	isTooLargeToKeep := errors.Is(err, errTooLarge) && maxShare*float64(r.size) > MaxPatch
	switch {
	case err == nil:
		m.update(func() {
			// Some layers are much faster than most, which says little about the next.
			m.rate, m.measuredAt = min(float64(r.size)/time.Since(r.began).Seconds(), 2*defaultMakeRate), time.Now()
		})
	case ctx.Err() != nil: // the error says nothing about the layers
	case isTooLargeToKeep, errors.Is(err, patch.ErrUnsupported):
		err = errors.Join(err, m.cache.mark(r.Pair, markNone))
	case errors.Is(err, errTooLarge), errors.Is(err, patch.ErrUnrelated):
		err = errors.Join(err, m.cache.mark(r.Pair, markUnrelated))
	}
	return err
}

func (m *Maker) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// write writes the patch for p. It verifies both layers, because a patch between damaged ones would fit nobody else's.
func (m *Maker) write(ctx context.Context, ws patch.Workspace, w io.Writer, p Pair) error {
	var layers []*io.SectionReader
	for _, d := range []digest.Digest{p.Base, p.Target} {
		f, layer, err := open(m.cache.layers.Open(d))
		if err != nil {
			return err
		}
		defer f.Close()
		got, err := digest.SHA256.FromReader(transfers.ContextReader(ctx, layer))
		if err != nil {
			return err
		}
		if got != d {
			m.disk.CheckLater(d)
			return fmt.Errorf("layer %s is damaged", d)
		}
		ws.Yield()
		layers = append(layers, layer)
	}
	return patch.Make(ctx, ws, w, layers[0], layers[1])
}
