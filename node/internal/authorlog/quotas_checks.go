package authorlog

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Where package quota is asked:
//
//	gossip          Hear before anything is verified, Publish once it is
//	direct answers  Hear before anything is verified
//	catching up     Begin before a log that is new here is asked for, Keep and
//	                Admit before anything is stored; no rate for the rest, because
//	                this node asks, and a log is kept as a whole or not at all
//	evidence        Accuse before it is verified, given back if it proves anything:
//	                nobody's quota silences a proof
//
// A log that somebody here waits for, as in a fetch, is asked for at no rate, and
// no log that came unasked keeps it out. A private network has no quotas for authors: it takes in only members' logs.

// QuotaState are the quotas with what they rest on.
type QuotaState struct {
	*quota.Quota
	inventory *quota.Stock
	evicted   atomic.Uint64 // logs
	refused   *cache.LRU[ledger.AuthorID, refusedLog]

	mu      sync.Mutex
	vouches map[ledger.AuthorID]map[ledger.AuthorID]time.Time // for whom, by which author, until when
	awaited map[ledger.AuthorID]int                           // who somebody here waits for
	dirty   map[ledger.AuthorID]bool                          // logs whose usage is not stored yet
}

func newQuotaState(cfg quota.Config) (*QuotaState, error) {
	q, err := quota.New(cfg)
	if err != nil {
		return nil, err
	}
	return &QuotaState{
		Quota: q, inventory: quota.NewStock(cfg),
		vouches: map[ledger.AuthorID]map[ledger.AuthorID]time.Time{},
		awaited: map[ledger.AuthorID]int{},
		refused: cache.New[ledger.AuthorID, refusedLog](maxRefused),
		dirty:   map[ledger.AuthorID]bool{},
	}, nil
}

// OverQuotaError is a limit that refused something.
type OverQuotaError struct {
	quota.Decision
	Again bool // it did so before, and was not asked anew
}

func (e *OverQuotaError) Error() string { return errdefs.ErrOverQuota.Error() + ": " + e.Reason }

func (e *OverQuotaError) Unwrap() error { return errdefs.ErrOverQuota }

// QuotaRefusal is nil if d is not one.
func QuotaRefusal(d quota.Decision) error {
	if d.OK {
		return nil
	}
	return &OverQuotaError{Decision: d}
}

// ChargePeer charges a peer for what it sent.
func (q *Quotas) ChargePeer(from peer.ID, entries, bytes int) error {
	return QuotaRefusal(q.State.Hear(from.String(), quota.Cost{Entries: int64(entries), Bytes: int64(bytes)}))
}

// ChargeAuthor charges an author for a verified entry that is new here.
func (q *Quotas) ChargeAuthor(ctx context.Context, p *ledger.Proved) error {
	a, err := q.quotaOf(ctx, p.Author(), p.Inception)
	if err != nil {
		return err
	}
	return QuotaRefusal(q.State.Publish(a, quota.Cost{Entries: 1, Bytes: int64(len(p.Entry))}))
}

// Fits reports whether there is room for so much more of an author's log, before
// all of it has come; inception is leaf 0.
func (q *Quotas) Fits(ctx context.Context, author ledger.AuthorID, inception []byte, entries uint64, bytes int) error {
	a, err := q.quotaOf(ctx, author, inception)
	if err != nil || a.Exempt {
		return err
	}
	may := q.State.Allowance(a)
	if entries > uint64(max(0, may.Entries-a.Held.Entries)) || int64(bytes) > may.Bytes-a.Held.Bytes {
		return q.EnsureSpace(ctx, author, inception, int(min(entries, math.MaxInt32)), bytes)
	}
	return nil
}

// EnsureSpace wants room for entries of an author, and makes it where that means to
// give up logs that are worth less.
func (q *Quotas) EnsureSpace(ctx context.Context, author ledger.AuthorID, inception []byte, entries, bytes int) error {
	a, err := q.quotaOf(ctx, author, inception)
	if err != nil {
		return err
	}
	cost := quota.Cost{Entries: int64(entries), Bytes: int64(bytes)}
	if err := QuotaRefusal(q.State.Keep(a, cost)); err != nil {
		return err
	}
	return q.reclaim(ctx, a, cost)
}

// AdmitLog charges a peer for a log that is new here, unless somebody waits for
// it, and refuses one again that was refused a short while ago.
func (q *Quotas) AdmitLog(author ledger.AuthorID, from peer.ID) error {
	trusted, err := q.deps.Catalog.Trusts(author)
	if err != nil || trusted || q.deps.Catalog.IsPrivate() || q.State.isAwaited(author) {
		return err
	}
	if err := q.State.CachedRefusal(author); err != nil {
		return err
	}
	return QuotaRefusal(q.State.Begin(from.String()))
}

// quotaOf is what decisions on an author rest on; inception is leaf 0 of its log.
func (q *Quotas) quotaOf(ctx context.Context, author ledger.AuthorID, inception []byte) (quota.Author, error) {
	a := quota.Author{ID: string(author)}
	trusted, err := q.deps.Catalog.Trusts(author)
	if a.Exempt = trusted || q.deps.Catalog.IsPrivate(); err != nil || a.Exempt {
		return a, err
	}
	e, err := ledger.DecodeEntry(author, 0, inception) // which checks the work
	if err != nil {
		return a, err
	}
	a.WorkBits = e.Inception.Work.Bits
	if a.Vouches, err = q.VouchesFor(author); err != nil {
		return a, err
	}
	// A first fetch needs the whole log too, but it is no substitute for work or a vouch.
	a.InUse = q.isInUse(author) || q.State.isAwaited(author) && q.State.Allowance(a) != quota.Room{}
	if a.Held, err = q.UsageOf(ctx, author); err != nil {
		return a, fmt.Errorf("measuring the log of %s: %w", author, err)
	}
	return a, nil
}
