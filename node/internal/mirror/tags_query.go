package mirror

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// tagQuery is one registry request for a tag. It is shared by all callers that arrive before it is sent. Later callers
// need a new query, because the tag may have moved meanwhile.
type tagQuery struct {
	who  access.Requester
	ref  upstream.Ref
	prev *queryTask // the preceding query for the same tag, if it was still running
	sent chan struct{}
	// The fields from here to the blank line may be read only after the channel sent is closed.
	at      time.Time  // when the query was sent
	byTag   *queryTask // this or an earlier query that downloads the manifest without a HEAD first; may be nil
	last    TagRecord
	hasLast bool // the tag has a cached result, in last, and its manifest is stored

	failFast   bool          // skip registry retries, because the tag's last known digest may be available
	busy       chan struct{} // closed when the registry is queried with retries instead of failing fast
	noFallback atomic.Bool   // no earlier digest of the tag was available when the query was sent
	root       image.Descriptor
	isOpen     bool        // the answer took no credentials
	isLimited  atomic.Bool // the registry has answered with its rate limit
}

// queryKey is equal for the requests that may share an answer.
func queryKey(who access.Requester, ref upstream.Ref) string {
	return canonicalTag(ref) + " " + strconv.Itoa(int(who.Role)) + who.Login.ID()
}

type queryTask = transfers.Task[*tagQuery]

// coalesceWindow is the minimum time between two queries for a tag while the first is in flight.
const coalesceWindow = 100 * time.Millisecond

// limitedTTL is how long after a 429 pulls wait less for a registry before they use a tag's last known digest.
const limitedTTL = time.Minute

// queryQueue tracks the newest query for each tag.
type queryQueue struct {
	mu     sync.Mutex
	n      uint64 // number of queries started
	byTag  map[string]*querySlot
	unsent map[string]*querySlot // by queryKey
}

type querySlot struct {
	key      string // identifies this tag lookup among the background tasks in Tags.queries
	task     *queryTask
	next     *querySlot
	answered bool
}

// startQuery starts a registry query for a tag, or joins one that has not been sent yet. The query continues after all
// callers have called leave.
func (ts *Tags) startQuery(who access.Requester, ref upstream.Ref) (q *queryTask, leave func(), err error) {
	ts.queue.mu.Lock()
	defer ts.queue.mu.Unlock()
	now := ts.queue.unsent[queryKey(who, ref)]
	if now == nil {
		before := ts.queue.byTag[canonicalTag(ref)]
		ts.queue.n++
		now = &querySlot{key: queryKey(who, ref) + " " + strconv.FormatUint(ts.queue.n, 10)}
		q := &tagQuery{who: who, ref: ref, busy: make(chan struct{}), sent: make(chan struct{})}
		if before != nil {
			q.prev = before.task
		}
		now.task, leave, err = ts.queries.Join(now.key, func() *tagQuery { return q },
			func(ctx context.Context, t *queryTask) error { return ts.runQuery(ctx, now, t.Value) })
		if err == nil {
			ts.queue.add(canonicalTag(ref), queryKey(who, ref), now)
		}
		return now.task, leave, err
	}
	return ts.queries.Join(now.key, nil, nil)
}

// add makes t the newest query for the named tag. The caller holds mu.
func (s *queryQueue) add(name, key string, t *querySlot) {
	if s.byTag == nil {
		s.byTag, s.unsent = map[string]*querySlot{}, map[string]*querySlot{}
	}
	if before := s.byTag[name]; before != nil {
		before.next = t
	}
	s.byTag[name], s.unsent[key] = t, t
}

// markSent records that the query with this key was sent, so that later callers start a new query instead of
// sharing its result.
func (s *queryQueue) markSent(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unsent, key)
}

// markAnswered records that the registry answered tag query t. It reports whether a newer query for the tag was
// answered first. If so, t's result is valid for t's callers, but must not be cached.
func (s *queryQueue) markAnswered(t *querySlot) (overtaken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.answered = true
	for t = t.next; t != nil; t = t.next {
		overtaken = overtaken || t.answered
	}
	return overtaken
}

// remove forgets query t, unless a newer query has replaced it.
func (s *queryQueue) remove(name string, t *querySlot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byTag[name] == t {
		delete(s.byTag, name)
	}
}

func (ts *Tags) runQuery(ctx context.Context, t *querySlot, q *tagQuery) (err error) {
	defer ts.queue.remove(canonicalTag(q.ref), t)
	ts.coalesce(ctx, q)
	ts.queue.markSent(queryKey(q.who, q.ref))
	q.last, q.hasLast = ts.cachedFor(q.who, q.ref)
	q.hasLast = q.hasLast && ts.hasDocument(q.who, q.ref, q.last.Root)
	q.at = time.Now()
	switch {
	case q.prev != nil:
		q.byTag = q.prev.Value.byTag
	case !q.hasLast && !ts.deps.Site.HasNeighbours():
		q.byTag = t.task
	}
	close(q.sent)
	silent := time.AfterFunc(ts.pullConfig.Patience, func() { ts.markUnreachable(q.who, q.ref, q.at, nil) })
	defer silent.Stop()
	q.failFast = q.hasLast || len(ts.deps.Site.Members()) > 0 || ts.hasTrustedRecord(q.ref)
	q.noFallback.Store(!q.failFast && q.last.Root.Digest == "")
	if q.failFast {
		err = ts.queryOnce(upstream.Promptly(ctx), t, q)
	}
	if !q.failFast || isBusy(ctx, err) {
		q.failFast = false
		q.isLimited.Store(errors.Is(err, upstream.ErrRateLimited))
		if q.isLimited.Load() {
			ts.limitedHosts.Set(hostOf(q.ref), time.Now().Add(limitedTTL))
		}
		close(q.busy)
		err = ts.queryOnce(ctx, t, q)
	}
	return ts.recordResult(ctx, t, q, err)
}

// coalesce delays sending q so that more lookups of the same tag can share it. It waits until the tag's preceding
// query finishes or coalesceWindow has passed.
func (ts *Tags) coalesce(ctx context.Context, q *tagQuery) {
	if q.prev == nil {
		return
	}
	<-q.prev.Value.sent // brief: prev waits at most as long for its own predecessor
	others := time.NewTimer(coalesceWindow - time.Since(q.prev.Value.at))
	defer others.Stop()
	select {
	case <-q.prev.Done:
	case <-others.C:
	case <-ctx.Done():
	}
}

// isBusy reports whether err comes from a reachable registry and may go away with retries.
func isBusy(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !isRefusal(err) && !upstream.IsAway(err) && !errors.Is(err, errdefs.ErrNoSpace)
}

// queryOnce resolves the tag and sets q.root. It normally starts with HEAD, which does not count against rate limits,
// and downloads the manifest only if it is neither stored nor being downloaded.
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
		if ref.Digest = d; d != "" && q.byTag != nil { // d is empty if HEAD was inconclusive
			waiting, cancel := context.WithTimeout(ctx, ts.pullConfig.Soon)
			_, _ = awaitQuery(waiting, q.byTag) // that query may be downloading the same manifest
			cancel()
		}
	}
	q.root, err = ts.deps.Source.Document(ctx, q.who, ref)
	return err
}

func (ts *Tags) head(ctx context.Context, q *tagQuery) (d digest.Digest, err error) {
	if q.failFast {
		timeout := ts.unreachable.timeout(q.ref, ts.pullConfig.Soon)
		silent := time.AfterFunc(timeout, func() { ts.markUnreachable(q.who, q.ref, q.at, nil) })
		defer silent.Stop()
	}
	d, q.isOpen, err = ts.deps.Source.head(ctx, q.who, q.ref)
	return d, err
}

// recordResult updates the tag cache and the registry's health from the result of a query.
func (ts *Tags) recordResult(ctx context.Context, t *querySlot, q *tagQuery, err error) error {
	switch {
	case err == nil:
		ts.limitedHosts.Set(hostOf(q.ref), time.Time{})
		ts.markReachable(q.ref)
		ts.recordSuccess(q.ref)
		if ts.queue.markAnswered(t) {
			return nil
		}
		ts.refusals.set(q.who, q.ref, time.Time{})
		return ts.save(q.who, q.ref, TagRecord{Root: q.root, Checked: ts.deps.Clock.Now().UTC(), Anonymous: q.isOpen})
	case isTagRefusal(err):
		ts.markReachable(q.ref)
		ts.recordSuccess(q.ref)
		// What others are refused, the node's login may still get.
		hasLogin := ts.deps.Source.hasLogin(q.ref)
		concernsNode := isNode(q.who, q.ref) || !hasLogin && q.last.Root.Digest != ""
		if concernsNode && ts.queue.markAnswered(t) {
			return err
		}
		ts.refusals.set(q.who, q.ref, ts.deps.Clock.Now())
		if isGone := errors.Is(err, upstream.ErrNotFound); concernsNode && (isGone || hasLogin) {
			err = errors.Join(err, ts.recordRefusal(q.ref, isGone))
		}
	case errors.Is(err, errdefs.ErrOffline):
	case errors.Is(ctx.Err(), context.Canceled): // all callers left, or the node is stopping
	case upstream.IsAway(err):
		ts.markUnreachable(q.who, q.ref, q.at, err)
	default:
		ts.markReachable(q.ref)
		ts.recordFailure(q.ref)
	}
	return err
}
