package authorlog

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
)

// The quota checks, by code path:
//
//	gossip            Hear before verification, Publish after it
//	direct responses  Hear before verification
//	catch-up          Begin and Screen before requesting a new log, Keep and Admit before storing;
//	                  no other rate limit, because this node makes the requests and
//	                  stores a log either completely or not at all
//	evidence          Accuse before verification, refunded if the evidence is valid,
//	                  so that quotas never suppress a proof
//
// A log that a local operation, such as a fetch, is waiting for is not rate limited, and takes priority over
// unsolicited logs. A private network has no author quotas, because it accepts only members' logs.

// QuotaState holds the quota limits, and the usage and vouches that quota decisions depend on.
type QuotaState struct {
	*quota.Quota
	inventory *quota.Stock
	evicted   atomic.Uint64 // number of evicted logs
	unsaved   sync.Map      // by author, the size at which a full disk stopped a stored log
	refused   *lru.LRU[ledger.AuthorID, refusedLog]
	oversized *lru.LRU[ledger.AuthorID, time.Time] // see Quotas.Oversized

	requests         *lru.LRU[ledger.AuthorID, time.Time] // the user's last request for each log
	peerInterests    *lru.LRU[ledger.AuthorID, struct{}]
	peerInterestRate *rate.Limiter

	mu      sync.Mutex
	vouches map[ledger.AuthorID]map[ledger.AuthorID]time.Time // expiry of each vouch, by the author vouched for, then by who vouched
	awaited map[ledger.AuthorID]int                           // local operations waiting for each log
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
		refused: lru.New[ledger.AuthorID, refusedLog](maxCachedRefusals),
		dirty:   map[ledger.AuthorID]bool{},

		oversized:        lru.New[ledger.AuthorID, time.Time](maxOversized),
		requests:         lru.New[ledger.AuthorID, time.Time](maxInterests),
		peerInterests:    lru.New[ledger.AuthorID, struct{}](maxInterests),
		peerInterestRate: rate.NewLimiter(rate.Every(peerInterestInterval), peerInterestBurst),
	}, nil
}

// OverQuotaError reports which quota was exceeded.
type OverQuotaError struct {
	quota.Decision
	Again bool // whether this repeats a cached refusal, without a new quota check
}

func (e *OverQuotaError) Error() string { return api.ErrOverQuota.Error() + ": " + e.Reason }

func (e *OverQuotaError) Unwrap() error { return api.ErrOverQuota }

// QuotaRefusal returns an OverQuotaError for d, or nil if d.OK is set.
func QuotaRefusal(d quota.Decision) error {
	if d.OK {
		return nil
	}
	return &OverQuotaError{Decision: d}
}

// ChargePeer counts received entries and bytes against the sender's rate limit.
func (q *Quotas) ChargePeer(from peer.ID, entries, bytes int) error {
	return QuotaRefusal(q.State.Hear(from.String(), quota.Cost{Entries: int64(entries), Bytes: int64(bytes)}))
}

// ChargeAuthor counts a new, verified entry against its author's rate limit.
func (q *Quotas) ChargeAuthor(ctx context.Context, p *ledger.Proved) error {
	a, err := q.quotaOf(ctx, p.Author(), p.Inception)
	if err != nil {
		return err
	}
	return q.State.refusal(a, q.State.Publish(a, quota.Cost{Entries: 1, Bytes: int64(len(p.Entry))}))
}

// Fits returns an error if the additional entries and bytes would exceed author's quota or this node's space. It is for
// logs that are still downloading. inception is entry 0 of the log.
func (q *Quotas) Fits(ctx context.Context, author ledger.AuthorID, inception []byte, entries uint64, bytes int) error {
	a, err := q.quotaOf(ctx, author, inception)
	if err != nil || a.Exempt {
		return err
	}
	may := q.State.Allowance(a)
	if entries > uint64(max(0, may.Entries-a.Held.Entries)) || int64(bytes) > may.Bytes-a.Held.Bytes {
		return q.EnsureSpace(ctx, author, inception, int(min(entries, math.MaxInt32)), bytes)
	}
	_, err = q.findSpace(a, quota.Cost{Entries: int64(entries), Bytes: int64(bytes)})
	return err
}

// EnsureSpace checks that author's quota allows the additional entries and bytes, and evicts less valuable logs if the
// node needs space for them.
func (q *Quotas) EnsureSpace(ctx context.Context, author ledger.AuthorID, inception []byte, entries, bytes int) error {
	a, err := q.quotaOf(ctx, author, inception)
	if err != nil {
		return err
	}
	cost := quota.Cost{Entries: int64(entries), Bytes: int64(bytes)}
	if err := q.State.refusal(a, q.State.Keep(a, cost)); err != nil {
		return err
	}
	victims, err := q.findSpace(a, cost)
	if err != nil {
		return err
	}
	for _, victim := range victims {
		if err := q.evict(ctx, ledger.AuthorID(victim)); err != nil {
			return fmt.Errorf("removing the log of %s: %w", victim, err)
		}
	}
	return nil
}

// AdmitLog returns an error if this node should not download a new author's log from a peer. It counts the log against
// that peer's rate limit, and rejects logs that were refused recently. Trusted authors are exempt, as are logs that a
// local operation is waiting for.
func (q *Quotas) AdmitLog(author ledger.AuthorID, from peer.ID) error {
	trusted, err := q.deps.Catalog.Trusts(author)
	if err != nil || trusted || q.deps.Catalog.IsPrivate() || q.State.isAwaited(author) {
		return err
	}
	if err := q.State.CachedRefusal(author); err != nil || q.State.isRequested(author) {
		return err
	}
	return QuotaRefusal(q.State.Begin(from.String()))
}

// quotaOf collects the inputs for quota decisions about author. inception is entry 0 of the log.
func (q *Quotas) quotaOf(ctx context.Context, author ledger.AuthorID, inception []byte) (quota.Author, error) {
	a := quota.Author{ID: string(author)}
	trusted, err := q.deps.Catalog.Trusts(author)
	if a.Exempt = trusted || q.deps.Catalog.IsPrivate(); err != nil || a.Exempt {
		return a, err
	}
	e, err := ledger.DecodeEntry(author, 0, inception) // verifies the proof of work
	if err != nil {
		return a, err
	}
	a.WorkBits = e.Inception.Work.Bits
	if a.Vouches, err = q.VouchesFor(author); err != nil {
		return a, err
	}
	// A first fetch needs the whole log too, but it is no substitute for work or a vouch.
	a.InUse = q.IsInUse(author) || (q.State.isAwaited(author) && q.State.Allowance(a) != quota.Room{})
	if a.Held, err = q.UsageOf(ctx, author); err != nil {
		return a, fmt.Errorf("measuring the log of %s: %w", author, err)
	}
	return a, nil
}
