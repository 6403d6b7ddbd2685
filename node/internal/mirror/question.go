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
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// question is what a registry is asked, once for all who came before it was sent: to who comes
// later its answer may be old.
type question struct {
	ref    upstream.Ref
	before *asked // was sent before this one; nil: none, or it ended
	sent   chan struct{}
	// Read after sent is closed:
	at    time.Time // when it was
	byTag *asked    // asks for the document itself, and not for its digest: this one, or one before it
	last  Answer
	known bool // last is here

	isFirst bool          // its first word counts, as an old answer can serve
	busy    chan struct{} // closed when that was none that counts, and it is asked on
	only    atomic.Bool   // no old answer could serve when it was sent: one that is here now is as new as its own
	root    image.Descriptor
}

type asked = transfers.Task[*question]

// gatherWithin is the time between two questions for a tag while the first is on its way.
const gatherWithin = 100 * time.Millisecond

// turns are the newest questions for each tag.
type turns struct {
	mu sync.Mutex
	n  uint64 // of all
	of map[string]*turn
}

type turn struct {
	key         string // in Tags.questions
	task        *asked
	next        *turn
	sent, heard bool
}

// ask begins to ask the registry, or joins those who are about to. It goes on when all have left.
func (ts *Tags) ask(ref upstream.Ref) (q *asked, leave func(), err error) {
	if ts.registries == nil {
		return nil, nil, problem.ErrOffline
	}
	ts.turns.mu.Lock()
	defer ts.turns.mu.Unlock()
	now := ts.turns.of[nameOf(ref)]
	if now == nil || now.sent {
		before := now
		ts.turns.n++
		now = &turn{key: nameOf(ref) + " " + strconv.FormatUint(ts.turns.n, 10)}
		q := &question{ref: ref, busy: make(chan struct{}), sent: make(chan struct{})}
		if before != nil {
			q.before = before.task
		}
		now.task, leave, err = ts.questions.Join(now.key, func() *question { return q },
			func(ctx context.Context, t *asked) error { return ts.run(ctx, now, t.Of) })
		if err == nil {
			ts.turns.add(nameOf(ref), now)
		}
		return now.task, leave, err
	}
	return ts.questions.Join(now.key, nil, nil)
}

// add has a question be the newest for a tag. The caller holds mu.
func (s *turns) add(name string, t *turn) {
	if s.of == nil {
		s.of = map[string]*turn{}
	}
	if before := s.of[name]; before != nil {
		before.next = t
	}
	s.of[name] = t
}

// begin lets nobody join a question any more, as it is sent now.
func (s *turns) begin(t *turn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.sent = true
}

// hears notes that a question was answered, and tells whether a newer one was before it: its answer
// counts for who asked, and for nobody else.
func (s *turns) hears(t *turn) (overtaken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.heard = true
	for t = t.next; t != nil; t = t.next {
		overtaken = overtaken || t.heard
	}
	return overtaken
}

// end forgets a question, unless there is a newer one.
func (s *turns) end(name string, t *turn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of[name] == t {
		delete(s.of, name)
	}
}

func (ts *Tags) run(ctx context.Context, t *turn, q *question) (err error) {
	defer ts.turns.end(nameOf(q.ref), t)
	ctx, cancel := context.WithTimeout(ctx, ts.pulling.Patience)
	defer cancel()
	ts.gather(ctx, q)
	ts.turns.begin(t)
	q.last, q.known = ts.Last(q.ref)
	q.known = q.known && ts.isHere(q.last.Root)
	q.at = time.Now()
	switch {
	case q.before != nil:
		q.byTag = q.before.Of.byTag
	case !q.known && !ts.site.HasNeighbours():
		q.byTag = t.task
	}
	close(q.sent)
	q.isFirst = q.known || len(ts.site.Members()) > 0 || ts.peopleKnow(q.ref)
	q.only.Store(!q.isFirst && q.last.Root.Digest == "")
	if q.isFirst {
		err = ts.try(upstream.Promptly(ctx), t, q)
	}
	if !q.isFirst || isBusy(ctx, err) {
		q.isFirst = false
		close(q.busy)
		err = ts.try(ctx, t, q)
	}
	return ts.hear(ctx, t, q, err)
}

// gather waits for others who want to know the same, where an earlier question was sent a moment ago.
func (ts *Tags) gather(ctx context.Context, q *question) {
	if q.before == nil {
		return
	}
	<-q.before.Of.sent // or nobody could have come after it
	others := time.NewTimer(gatherWithin - time.Since(q.before.Of.at))
	defer others.Stop()
	select {
	case <-q.before.Done:
	case <-others.C:
	case <-ctx.Done():
	}
}

// isBusy reports whether a registry that is there may say more if it gets the time.
func isBusy(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !isRefusal(err) && !upstream.IsAway(err) && !errors.Is(err, problem.ErrNoSpace)
}

// try asks by HEAD first, which registries do not count, and for the document only if it is
// not here and nobody is bringing it.
func (ts *Tags) try(ctx context.Context, t *turn, q *question) (err error) {
	ref := q.ref
	if q.byTag != t.task {
		d, err := ts.head(ctx, q)
		if err != nil {
			return problem.UpstreamError(err)
		}
		if q.known && d == q.last.Root.Digest {
			q.root = q.last.Root
			return nil
		}
		if ref.Digest = d; d != "" && q.byTag != nil { // else the registry does not tell
			waiting, cancel := context.WithTimeout(ctx, ts.pulling.Soon)
			_, _ = await(waiting, q.byTag) // it may have brought this very one
			cancel()
		}
	}
	q.root, err = ts.Documents.Document(ctx, ref)
	return err
}

func (ts *Tags) head(ctx context.Context, q *question) (digest.Digest, error) {
	if q.isFirst {
		silent := time.AfterFunc(ts.away.within(q.ref, ts.pulling.Soon), func() { ts.misses(q.ref, q.at, nil) })
		defer silent.Stop()
	}
	return ts.registries.Head(ctx, q.ref)
}

// hear keeps what a registry said, or that it says nothing.
func (ts *Tags) hear(ctx context.Context, t *turn, q *question, err error) error {
	switch {
	case err == nil:
		ts.returns(q.ref)
		ts.recovers(q.ref)
		if ts.turns.hears(t) {
			return nil
		}
		ts.refusals.note(q.ref, time.Time{})
		return ts.keep(q.ref, Answer{Root: q.root, Checked: ts.Now().UTC()})
	case isRefusal(err):
		ts.returns(q.ref)
		ts.recovers(q.ref)
		if ts.turns.hears(t) {
			return err
		}
		ts.refusals.note(q.ref, ts.Now())
		if isGone := errors.Is(err, upstream.ErrNotFound); isGone || ts.needsLogin(q.ref) {
			err = errors.Join(err, ts.refuse(q.ref, isGone))
		}
	case errors.Is(ctx.Err(), context.Canceled): // nobody waits, or the node stops
	case upstream.IsAway(err):
		if ctx.Err() != nil {
			err = problem.UpstreamError(fmt.Errorf("%w: %s does not answer", upstream.ErrUnreachable, q.ref.Host))
		}
		ts.misses(q.ref, q.at, err)
	default:
		ts.returns(q.ref)
		ts.fails(q.ref)
	}
	return err
}
