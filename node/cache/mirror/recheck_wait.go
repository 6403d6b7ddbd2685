package mirror

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/traffic/access"
)

const (
	// maxRecheckWait is how long all requests of an outsider's pull wait for rechecks together.
	maxRecheckWait = 2500 * time.Millisecond
	// A request begins a new pull if no request for its repository has waited for this long. Clients ask for documents
	// in quick succession, but for a layer only once earlier ones have arrived.
	documentGap, layerGap = time.Minute, 10 * time.Minute
)

// AwaitRecheck rechecks the old marks on which an outsider's access to the stored blob d depends. repository is the one
// that the request names. It waits for at most what is left of the pull's maxRecheckWait, and not at all in a known
// outage. It reports whether the requester has lost access. The caller must still check access.
func (p *Puller) AwaitRecheck(
	ctx context.Context, who access.Requester, repository string, d digest.Digest, kind access.Kind,
) (isClosed bool) {
	if !who.IsOutsider() {
		return false
	}
	isClosedBy := func(o access.Origin) bool { return access.Decide(who, repository, o) != access.Allow }
	for hasRechecked := false; ; hasRechecked = true { // a refusal may pass the mark on to another repository
		opening := slices.DeleteFunc(slices.Clone(p.origins.Of(d)), isClosedBy)
		if len(opening) == 0 {
			return hasRechecked
		}
		isSettled := slices.ContainsFunc(opening, func(o access.Origin) bool { return !o.IsOldMark() })
		if isSettled {
			return false
		}
		if err := p.awaitMark(ctx, repository, d, opening[0], kind); err != nil {
			return false
		}
	}
}

// recheckArriving returns what o, the origin of the bytes of layer d that are arriving, is worth to who. A member may
// have named an old mark, which is then rechecked as in [Puller.AwaitRecheck].
func (p *Puller) recheckArriving(
	ctx context.Context, who access.Requester, repository string, d digest.Digest, o access.Origin,
) access.Origin {
	if who.IsOutsider() && p.origins.Current(d, o).IsOldMark() {
		_ = p.awaitMark(ctx, repository, d, o, access.ReadBlob) // the mark stays
	}
	return p.origins.Current(d, o)
}

// awaitMark rechecks an old mark of blob d for a pull from repository, and waits as long as that pull still may.
func (p *Puller) awaitMark(
	ctx context.Context, repository string, d digest.Digest, mark access.Origin, kind access.Kind,
) error {
	gap := documentGap
	if kind == access.ReadBlob {
		gap = layerGap
	}
	deadline, end := p.recheckWaits.begin(repository, gap)
	defer end()
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if err := p.recheck(ctx, d, mark); err != nil {
		return err
	}
	isRefused := !p.origins.Current(d, mark).IsChecked()
	if isRefused && mark.Repository == repository {
		p.recheckWaits.forget(repository) // this pull has failed, and the next must not pass for lack of time
	}
	return nil
}

// waitBudgets limits how long pulls wait for rechecks. A pull consists of requests on many connections, so all requests
// for one repository share a budget. Requests that wait at the same time use it only once.
type waitBudgets struct {
	mu           sync.Mutex // guards the budgets too
	byRepository *lru.LRU[string, *waitBudget]
}

type waitBudget struct {
	waiting  int       // requests
	deadline time.Time // of those requests
	left     time.Duration
	lastWait time.Time // when a request last stopped waiting
}

// begin returns until when a request for repository may wait. The budget is renewed if no request has waited for gap.
// The caller must call end when it stops waiting.
func (w *waitBudgets) begin(repository string, gap time.Duration) (deadline time.Time, end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	b, ok := w.byRepository.Get(repository)
	if !ok || (b.waiting == 0 && time.Since(b.lastWait) >= gap) {
		b = &waitBudget{left: maxRecheckWait}
		w.byRepository.Set(repository, b)
	}
	if b.waiting == 0 {
		b.deadline = time.Now().Add(b.left)
	}
	b.waiting++
	return b.deadline, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		b.waiting--
		if b.left > 0 {
			b.left = time.Until(b.deadline)
			b.lastWait = time.Now()
		}
	}
}

// forget gives the next request for repository a new budget.
func (w *waitBudgets) forget(repository string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byRepository.Delete(repository)
}
