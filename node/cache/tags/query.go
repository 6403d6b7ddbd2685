package tags

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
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
	last    pulled.TagRecord
	hasLast bool // the tag has a cached result, in last, and its manifest is stored

	busy      chan struct{} // closed when the first attempt has failed with firstTry, and retries begin
	firstTry  result
	hasDigest atomic.Bool // the registry has answered, and only the manifest is missing

	// These may be read when the query is done.
	result result
	root   image.Descriptor
	isOpen bool       // the answer took no credentials
	via    login.Sent // says which endpoint gave it
}

// queryKey is equal for the requests that may share an answer.
func queryKey(who access.Requester, ref upstream.Ref) string {
	return canonicalTag(ref) + " " + strconv.Itoa(int(who.Role)) + who.Login.ID()
}

type queryTask = transfers.Task[*tagQuery]

// coalesceWindow is the minimum time between two queries for a tag while the first is in flight.
const coalesceWindow = 100 * time.Millisecond

// queryQueue tracks the newest query for each tag.
type queryQueue struct {
	mu     sync.Mutex
	n      uint64 // number of queries started
	byTag  map[string]*querySlot
	unsent map[string]*querySlot // by queryKey
}

type querySlot struct {
	key      string // identifies this tag lookup among the background tasks in Resolver.queries
	task     *queryTask
	next     *querySlot
	answered bool
}

// startQuery starts a registry query for a tag, or joins one that has not been sent yet. The query continues after all
// callers have called leave.
func (ts *Resolver) startQuery(who access.Requester, ref upstream.Ref) (q *queryTask, leave func(), err error) {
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
	s.byTag[name] = t
	s.unsent[key] = t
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

func (ts *Resolver) runQuery(ctx context.Context, t *querySlot, q *tagQuery) error {
	defer ts.queue.remove(canonicalTag(q.ref), t)
	ts.coalesce(ctx, q)
	ts.queue.markSent(queryKey(q.who, q.ref))
	q.last, q.hasLast = ts.storedImage(q.who, q.ref)
	q.at = time.Now()
	switch {
	case q.prev != nil:
		q.byTag = q.prev.Value.byTag
	case !q.hasLast && !ts.deps.Site.HasNeighbours():
		q.byTag = t.task
	}
	close(q.sent)
	timer := ts.failAfter(q, ts.pullConfig.Patience)
	defer timer.Stop()
	var err error
	hasFallback := q.hasLast || len(ts.deps.Site.Members()) > 0 || ts.hasTrustedRecord(q.ref) ||
		ts.deps.Restricted.Has(q.ref)
	if hasFallback {
		err = ts.queryOnce(upstream.Promptly(ctx), t, q, ts.health.timeout(q.ref, ts.pullConfig.Soon))
	}
	if isBusy(ctx, err) {
		q.firstTry = result{outcome: outcomeOf(err), err: err}
		ts.recordHealth(q.who, q.ref, q.at, q.firstTry)
		close(q.busy)
	}
	if !hasFallback || isClosed(q.busy) {
		err = ts.queryOnce(ctx, t, q, ts.pullConfig.Patience)
	}
	q.result = ts.classify(ctx, q.ref, err)
	if err != nil && ctx.Err() != nil {
		q.result.outcome = localFault // all callers have left, or the node is stopping
	}
	ts.recordResult(t, q)
	return err
}

// failAfter starts a timer that records q's registry as silent after timeout. The caller stops it when the registry
// responds.
func (ts *Resolver) failAfter(q *tagQuery, timeout time.Duration) *time.Timer {
	return time.AfterFunc(timeout, func() { ts.recordFailure(q.who, q.ref, silent, q.at, ErrRegistrySilent) })
}

// coalesce delays sending q so that more lookups of the same tag can share it. It waits until the tag's preceding
// query finishes or coalesceWindow has passed.
func (ts *Resolver) coalesce(ctx context.Context, q *tagQuery) {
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
	o := outcomeOf(err)
	mayPass := o.isOutage() && o != helperFailed && o != unusable
	return mayPass && ctx.Err() == nil && !access.IsRefusal(err) && !upstream.IsAway(err)
}

// queryOnce resolves the tag and sets q.root. It normally starts with HEAD, which does not count against rate limits,
// and downloads the manifest only if it is neither stored nor being downloaded.
func (ts *Resolver) queryOnce(ctx context.Context, t *querySlot, q *tagQuery, silentAfter time.Duration) (err error) {
	ref := q.ref
	timer := ts.failAfter(q, silentAfter) // until the first response
	defer timer.Stop()
	isNeeded := ts.needsApproval(ctx, q.who, ref, access.Resolve)
	if isNeeded {
		d, sent, err := ts.askApproval(ctx, q.who, ref, access.Resolve)
		timer.Stop()
		if err != nil {
			return api.UpstreamError(err)
		}
		if err := ts.restrict(q.who, ref); err != nil {
			return err
		}
		q.hasDigest.Store(true)
		q.isOpen = sent.IsAnonymous()
		q.via = sent
		who := q.who
		who.Approved = ts.deps.Restricted.Has(ref)
		q.root, err = ts.deps.Documents().Document(ctx, who, access.WithDigest(ref, d))
		return err
	}
	if q.byTag != t.task {
		d, sent, err := ts.deps.Source.Head(ctx, q.who, ref)
		timer.Stop()
		q.isOpen = d != "" && sent.IsAnonymous()
		q.via = sent
		if err != nil {
			return api.UpstreamError(err)
		}
		if q.hasLast && d == q.last.Root.Digest {
			q.root = q.last.Root
			return nil
		}
		q.hasDigest.Store(d != "")
		ref.Digest = d
		if d != "" && q.byTag != nil { // d is empty if HEAD was inconclusive
			waiting, cancel := context.WithTimeout(ctx, ts.pullConfig.Soon)
			awaitClose(waiting, q.byTag.Done) // that query may be downloading the same manifest
			cancel()
		}
	}
	if ref.Digest == "" {
		q.root, q.via, err = ts.deps.Documents().DocumentByTag(ctx, q.who, ref)
		return err
	}
	q.root, err = ts.deps.Documents().Document(ctx, q.who, ref)
	return err
}

// recordResult remembers the image, refusal or deletion that the registry has returned for the tag query q. It also
// records whether the registry is in an outage.
func (ts *Resolver) recordResult(t *querySlot, q *tagQuery) {
	ts.recordHealth(q.who, q.ref, q.at, q.result)
	sentAt := ts.deps.Clock.At(q.at) // a slow answer is no newer than its request
	switch q.result.outcome {
	case answered:
		isOvertaken := ts.queue.markAnswered(t)
		if !isOvertaken || q.who.Login.IsFor(q.ref.Repository()) {
			rec := ts.recordOf(q.ref, q.root, sentAt, q.via)
			rec.Anonymous = q.isOpen
			ts.rememberImage(q.who, q.ref, rec)
			if !ts.IsOpen(q.ref, rec) {
				ts.RecordPrivateRead(q.who, access.WithDigest(q.ref, q.root.Digest))
			}
		}
	case refused, missing:
		if response.Of(q.result.err).SkippedMirrors && !q.hasLast {
			return // this requester has no old answer to lose, and the mirrors' answers stand for the others
		}
		// Only the node's own queries are ordered against each other here. A refusal to another requester is always
		// recorded, and does not keep an earlier query's result from being recorded.
		isOwn := access.IsNode(q.who, q.ref) || (!ts.deps.Source.HasLogin(q.ref) && q.hasLast)
		isOvertaken := false
		if isOwn {
			isOvertaken = ts.queue.markAnswered(t)
		}
		if !isOvertaken {
			ts.rememberRefusal(q.who, q.ref, sentAt, q.result)
		}
	}
}

// resultSoFar returns the result of q, or how its registry has behaved until now.
func resultSoFar(q *queryTask) (_ result, isFinal bool) {
	switch {
	case q.IsDone():
		return q.Value.result, true
	case isClosed(q.Value.busy):
		return q.Value.firstTry, false
	}
	return result{outcome: down, err: ErrRegistrySilent}, false
}
