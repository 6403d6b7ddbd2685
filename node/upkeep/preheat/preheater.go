package preheat

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// maxParallelPreheats limits the image prefetches that run at once. maxPreheats limits the running and queued ones
	// together.
	maxParallelPreheats = 3
	maxPreheats         = 256
	// idleTimeout is how long an image prefetch continues after the requesting node stops polling its progress.
	idleTimeout = time.Minute
)

// Deps are the dependencies of [Preheater].
type Deps struct {
	Net   peers.Network
	Site  siteMembers
	Pulls pullService
}

// A pullService downloads images.
type pullService interface {
	Fetch(context.Context, api.FetchRequest, pull.Options) (api.Fetched, error)
}

// siteMembers is the part of [site.Site] that a Preheater uses.
type siteMembers interface {
	HasSecret() bool
	AcceptsPreheats() bool
	IsMember(peer.ID) bool
	HasLeft(peer.ID) bool
	SiteMembers(context.Context) ([]api.MemberStatus, error)
	QueryMember(ctx context.Context, p peer.ID, op string, req []byte) ([]byte, error)
}

// Preheater asks the nodes of this node's site to fetch images before a rollout, and serves their requests to do so.
type Preheater struct {
	deps  Deps
	log   *slog.Logger
	tasks *transfers.Tasks[*download]
	slots chan struct{}

	mu      sync.Mutex
	waiters map[string]*waiter // requests awaiting a prefetch, by requester, command ID and image
}

// New returns an idle Preheater. Call [Preheater.Stop] to end its fetches.
func New(deps Deps, log *slog.Logger) *Preheater {
	return &Preheater{
		deps:    deps,
		log:     log,
		tasks:   transfers.NewTasks[*download](maxPreheats, time.Second),
		slots:   make(chan struct{}, maxParallelPreheats),
		waiters: map[string]*waiter{},
	}
}

// Stop cancels all prefetches. After the node restarts, the next poll from the requesting site member starts its
// prefetch again.
func (h *Preheater) Stop() { h.tasks.StopAll() }

// download is the fetch of one image, shared by all its requesters.
type download struct {
	began time.Time

	mu      sync.Mutex
	running bool
	sum     transfers.ProgressSum
	done    int64
	total   int64
	result  api.Fetched
	took    time.Duration
}

// waiter records that one preheat command is waiting for an image download, which several commands may share.
type waiter struct {
	task  *transfers.Task[*download]
	leave func()
	idle  *time.Timer
}

// HandlePreheat starts prefetching an image for another node of this node's site, or reports the progress.
func (h *Preheater) HandlePreheat(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeQuery(req)
	if err != nil {
		return nil, err
	}
	if !h.deps.Site.HasSecret() || !h.deps.Site.IsMember(from) {
		return nil, api.ErrNotFound
	}
	if !h.deps.Site.AcceptsPreheats() {
		return peers.Encode(response{
			State: stateFailed,
			Code:  "refused",
			Why:   "it fetches nothing for others (--accept-preheat=false)",
		}), nil
	}
	return peers.Encode(h.startOrPoll(from.String(), q)), nil
}

// startOrPoll returns the progress of the image prefetch that q requests, and starts it on the first call. by
// identifies the requesting node.
func (h *Preheater) startOrPoll(by string, q query) response {
	what := q.Image + " " + q.Platform
	if q.Load {
		what += " loaded"
	}
	key := by + " " + q.ID + " " + what
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.waiters[key]
	if q.Stop {
		if a != nil {
			h.removeWaiter(key, a)
		}
		return response{State: stateFailed, Why: "stopped"}
	}
	if a == nil {
		task, leave, err := h.tasks.Join(what, func() *download { return &download{began: time.Now()} },
			func(ctx context.Context, t *transfers.Task[*download]) error { return h.fetch(ctx, q, t.Value) })
		if errors.Is(err, transfers.ErrBusy) {
			return response{State: stateWaiting}
		}
		if err != nil {
			return failedPreheat(err)
		}
		a = &waiter{task: task, leave: leave}
		a.idle = time.AfterFunc(idleTimeout, func() {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.removeWaiter(key, a)
		})
		h.waiters[key] = a
	}
	a.idle.Reset(idleTimeout)
	return a.task.Value.response(a.task)
}

// removeWaiter records that request a no longer waits for its image prefetch. The caller holds mu.
func (h *Preheater) removeWaiter(key string, a *waiter) {
	if h.waiters[key] == a {
		a.idle.Stop()
		a.leave()
		delete(h.waiters, key)
	}
}

func failedPreheat(err error) response {
	a := response{State: stateFailed}
	a.Why, a.Code = api.Summarize(err)
	return a
}

// fetch downloads the image that q requests, once fewer than maxParallelPreheats other prefetches are running. It
// records the progress in pt. The user's trust rules and the disk quota apply.
func (h *Preheater) fetch(ctx context.Context, q query, pt *download) error {
	select {
	case h.slots <- struct{}{}:
		defer func() { <-h.slots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	pt.update(func() { pt.running = true })
	req := api.FetchRequest{Target: q.Image, Platform: q.Platform, Load: q.Load}
	got, err := h.deps.Pulls.Fetch(transfers.WithBackground(ctx), req, pull.Options{ForPulls: true, Progress: pt.progress})
	pt.update(func() { pt.result, pt.took = got, time.Since(pt.began) })
	return err
}

func (pt *download) update(f func()) {
	pt.mu.Lock()
	defer pt.mu.Unlock()
	f()
}

func (pt *download) progress(p api.Progress) {
	pt.mu.Lock()
	defer pt.mu.Unlock()
	if p.Found != nil {
		pt.total = p.Found.Size
	}
	switch p.Step {
	case "fetch":
		pt.sum.Add(p)
		pt.done = max(pt.done, min(pt.sum.Done, pt.total))
	case "import":
		pt.done, pt.total = max(pt.done, p.Done), max(pt.total, p.Total)
	}
}

func (pt *download) response(t *transfers.Task[*download]) response {
	pt.mu.Lock()
	defer pt.mu.Unlock()
	switch {
	case !t.IsDone() && !pt.running:
		return response{State: stateWaiting}
	case !t.IsDone():
		return response{State: stateRunning, Done: pt.done, Total: pt.total}
	case transfers.IsStopping(t.Err):
		return response{State: stateWaiting} // the requester retries after this node restarts
	case t.Err != nil:
		return failedPreheat(t.Err)
	}
	return response{
		State:  stateDone,
		Done:   pt.result.Size,
		Total:  pt.result.Size,
		Digest: pt.result.Digest,
		Took:   pt.took.Seconds(),
		Old:    pt.result.Old,
		Why:    pt.result.Lacks,
	}
}
