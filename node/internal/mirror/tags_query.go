package mirror

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// tagQuery is what a registry is asked, once for all who came before it was sent: to who comes
// later its answer may be old.
type tagQuery struct {
	ref  upstream.Ref
	prev *queryTask // was sent before this one; nil: none, or it ended
	sent chan struct{}
	// Read after sent is closed:
	at      time.Time  // when it was
	byTag   *queryTask // asks for the document itself, and not for its digest: this one, or one before it
	last    TagRecord
	hasLast bool // last is here

	failFast   bool          // its first word counts, as an old answer can serve
	busy       chan struct{} // closed when that was none that counts, and it is asked on
	noFallback atomic.Bool   // no old answer could serve when it was sent: one that is here now is as new as its own
	root       image.Descriptor
}

type queryTask = transfers.Task[*tagQuery]

// coalesceWindow is the time between two questions for a tag while the first is on its way.
const coalesceWindow = 100 * time.Millisecond

// queryQueue are the newest questions for each tag.
type queryQueue struct {
	mu    sync.Mutex
	n     uint64 // of all
	byTag map[string]*querySlot
}

type querySlot struct {
	key            string // in Tags.questions
	task           *queryTask
	next           *querySlot
	sent, answered bool
}

// startQuery begins to ask the registry, or joins those who are about to. It goes on when all have left.
func (ts *Tags) startQuery(ref upstream.Ref) (q *queryTask, leave func(), err error) {
	if ts.deps.Registries == nil {
		return nil, nil, errdefs.ErrOffline
	}
	ts.queue.mu.Lock()
	defer ts.queue.mu.Unlock()
	now := ts.queue.byTag[canonicalTag(ref)]
	if now == nil || now.sent {
		before := now
		ts.queue.n++
		now = &querySlot{key: canonicalTag(ref) + " " + strconv.FormatUint(ts.queue.n, 10)}
		q := &tagQuery{ref: ref, busy: make(chan struct{}), sent: make(chan struct{})}
		if before != nil {
			q.prev = before.task
		}
		now.task, leave, err = ts.queries.Join(now.key, func() *tagQuery { return q },
			func(ctx context.Context, t *queryTask) error { return ts.runQuery(ctx, now, t.Value) })
		if err == nil {
			ts.queue.add(canonicalTag(ref), now)
		}
		return now.task, leave, err
	}
	return ts.queries.Join(now.key, nil, nil)
}

// add has a question be the newest for a tag. The caller holds mu.
func (s *queryQueue) add(name string, t *querySlot) {
	if s.byTag == nil {
		s.byTag = map[string]*querySlot{}
	}
	if before := s.byTag[name]; before != nil {
		before.next = t
	}
	s.byTag[name] = t
}

// markSent lets nobody join a question any more, as it is sent now.
func (s *queryQueue) markSent(t *querySlot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.sent = true
}

// markAnswered notes that a question was answered, and tells whether a newer one was before it: its answer
// counts for who asked, and for nobody else.
func (s *queryQueue) markAnswered(t *querySlot) (overtaken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.answered = true
	for t = t.next; t != nil; t = t.next {
		overtaken = overtaken || t.answered
	}
	return overtaken
}

// remove forgets a question, unless there is a newer one.
func (s *queryQueue) remove(name string, t *querySlot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byTag[name] == t {
		delete(s.byTag, name)
	}
}

func (ts *Tags) runQuery(ctx context.Context, t *querySlot, q *tagQuery) (err error) {
	defer ts.queue.remove(canonicalTag(q.ref), t)
	ctx, cancel := context.WithTimeout(ctx, ts.pullConfig.Patience)
	defer cancel()
	ts.coalesce(ctx, q)
	ts.queue.markSent(t)
	q.last, q.hasLast = ts.Cached(q.ref)
	q.hasLast = q.hasLast && ts.hasDocument(q.last.Root)
	q.at = time.Now()
	switch {
	case q.prev != nil:
		q.byTag = q.prev.Value.byTag
	case !q.hasLast && !ts.deps.Site.HasNeighbours():
		q.byTag = t.task
	}
	close(q.sent)
	q.failFast = q.hasLast || len(ts.deps.Site.Members()) > 0 || ts.hasTrustedRecord(q.ref)
	q.noFallback.Store(!q.failFast && q.last.Root.Digest == "")
	if q.failFast {
		err = ts.queryOnce(upstream.Promptly(ctx), t, q)
	}
	if !q.failFast || isBusy(ctx, err) {
		q.failFast = false
		close(q.busy)
		err = ts.queryOnce(ctx, t, q)
	}
	return ts.recordResult(ctx, t, q, err)
}

// coalesce waits for others who want to know the same, where an earlier question was sent a moment ago.
func (ts *Tags) coalesce(ctx context.Context, q *tagQuery) {
	if q.prev == nil {
		return
	}
	<-q.prev.Value.sent // or nobody could have come after it
	others := time.NewTimer(coalesceWindow - time.Since(q.prev.Value.at))
	defer others.Stop()
	select {
	case <-q.prev.Done:
	case <-others.C:
	case <-ctx.Done():
	}
}

// isBusy reports whether a registry that is there may say more if it gets the time.
func isBusy(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !isRefusal(err) && !upstream.IsAway(err) && !errors.Is(err, errdefs.ErrNoSpace)
}

// queryOnce asks by HEAD first, which registries do not count, and for the document only if it is
// not here and nobody is bringing it.
func (ts *Tags) queryOnce(ctx context.Context, t *querySlot, q *tagQuery) (err error) {
	ref := q.ref
	if q.byTag != t.task {
		d, err := ts.head(ctx, q)
		if err != nil {
			return errdefs.UpstreamError(err)
		}
		if q.hasLast && d == q.last.Root.Digest {
			q.root = q.last.Root
			return nil
		}
		if ref.Digest = d; d != "" && q.byTag != nil { // else the registry does not tell
			waiting, cancel := context.WithTimeout(ctx, ts.pullConfig.Soon)
			_, _ = awaitQuery(waiting, q.byTag) // it may have brought this very one
			cancel()
		}
	}
	q.root, err = ts.deps.Documents.Document(ctx, ref)
	return err
}

func (ts *Tags) head(ctx context.Context, q *tagQuery) (digest.Digest, error) {
	if q.failFast {
		silent := time.AfterFunc(ts.unreachable.timeout(q.ref, ts.pullConfig.Soon), func() { ts.markUnreachable(q.ref, q.at, nil) })
		defer silent.Stop()
	}
	return ts.deps.Registries.Head(ctx, q.ref)
}

// recordResult keeps what a registry said, or that it says nothing.
func (ts *Tags) recordResult(ctx context.Context, t *querySlot, q *tagQuery, err error) error {
	switch {
	case err == nil:
		ts.markReachable(q.ref)
		ts.recordSuccess(q.ref)
		if ts.queue.markAnswered(t) {
			return nil
		}
		ts.refusals.set(q.ref, time.Time{})
		return ts.save(q.ref, TagRecord{Root: q.root, Checked: ts.deps.Clock.Now().UTC()})
	case isRefusal(err):
		ts.markReachable(q.ref)
		ts.recordSuccess(q.ref)
		if ts.queue.markAnswered(t) {
			return err
		}
		ts.refusals.set(q.ref, ts.deps.Clock.Now())
		if isGone := errors.Is(err, upstream.ErrNotFound); isGone || ts.needsLogin(q.ref) {
			err = errors.Join(err, ts.recordRefusal(q.ref, isGone))
		}
	case errors.Is(ctx.Err(), context.Canceled): // nobody waits, or the node stops
	case upstream.IsAway(err):
		if ctx.Err() != nil {
			err = errdefs.UpstreamError(fmt.Errorf("%w: %s does not answer", upstream.ErrUnreachable, q.ref.Host))
		}
		ts.markUnreachable(q.ref, q.at, err)
	default:
		ts.markReachable(q.ref)
		ts.recordFailure(q.ref)
	}
	return err
}
