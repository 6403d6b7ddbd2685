package notices

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// lifetimes is how many intervals a stranger's notices last without an offer.
	lifetimes = 4
	// scansPerInterval is how often per interval Run looks for notices to offer or to forget.
	scansPerInterval = 32
	// maxOffering limits the offers that a custodian makes at once.
	maxOffering = 4
	maxPeers    = 1024
)

// A Router finds the nodes of the DHT that are near a key.
type Router interface {
	// Walk calls visit for the nodes on the way to key, and for its providers. It may name a node twice.
	Walk(ctx context.Context, key []byte, visit func(p peer.ID, isProvider bool))
	// IsClosest reports whether this node is among those that store the records for key.
	IsClosest(key []byte) bool
	// Nearest returns up to n peers of the routing table, the closest to key first.
	Nearest(key []byte, n int) []peer.ID
	// IsOutside reports whether p is connected and is not a neighbour.
	IsOutside(p peer.ID) bool
	// ExpectsOutside reports whether the network is known to extend beyond this node's neighbours.
	ExpectsOutside() bool
}

type requester interface {
	Connected() []peer.ID
	Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error)
}

// Deps are the dependencies of a [Service].
type Deps struct {
	Store  *Store
	Router Router // nil limits the exchange to frozen logs
	Net    requester
	Now    func() time.Time
	// Kept returns the authors whose notices neither expire nor count against the limit.
	Kept      func() map[ledger.AuthorID]bool
	OnChange  func(ledger.AuthorID) // called after new notices have arrived
	OnForgery func(peer.ID)
	// IsDeferred reports whether this node reads an author's log through proofs. It may be nil.
	IsDeferred func(ledger.AuthorID) bool
}

// A Service exchanges notices with other nodes.
type Service struct {
	deps         Deps
	interval     time.Duration
	log          *slog.Logger
	tasks        *transfers.Tasks[any]
	offerBudgets *lru.LRU[peer.ID, *rate.Limiter]
	recent       *lru.LRU[ledger.AuthorID, *Lookup]

	mu        sync.Mutex
	schedules map[ledger.AuthorID]schedule
	evictAt   int // the size of the store at which the limit is next applied
	started   int // lookups so far
}

// A schedule says what becomes of an author's notices.
type schedule struct {
	expires  time.Time
	offerAt  time.Time // zero unless this node is a custodian
	offered  time.Time // when this node last made an offer, or became a custodian
	imported Version   // how much of the local log they cover
	holders  []peer.ID // the nearest nodes that should have them already
}

// New returns a Service. Custodians make an offer about once per interval, which defaults to 12 hours.
func New(interval time.Duration, deps Deps, log *slog.Logger) *Service {
	s := &Service{
		deps:         deps,
		interval:     cmp.Or(interval, 12*time.Hour),
		log:          log,
		tasks:        transfers.NewTasks[any](maxLookups, lookupTimeout),
		offerBudgets: lru.New[peer.ID, *rate.Limiter](maxPeers),
		recent:       lru.New[ledger.AuthorID, *Lookup](maxLookups),
		schedules:    map[ledger.AuthorID]schedule{},
		evictAt:      maxStrangers,
	}
	for author := range maps.Clone(deps.Store.custody) {
		s.takeCustody(author, false)
	}
	return s
}

// reschedule applies f to the schedule of author, if it has notices.
func (s *Service) reschedule(author ledger.AuthorID, f func(*schedule)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.deps.Store.get(author) == nil {
		delete(s.schedules, author)
		return
	}
	sc, ok := s.schedules[author]
	if !ok {
		sc.expires = time.Now().Add(lifetimes * s.interval)
	}
	f(&sc)
	s.schedules[author] = sc
}

// takeCustody renews author's notices. isRepublished means that somebody has just offered all of them, which
// postpones this node's own offer. It cannot do so for ever, because that offer may have gone to nobody else.
func (s *Service) takeCustody(author ledger.AuthorID, isRepublished bool) {
	s.reschedule(author, func(sc *schedule) {
		now := time.Now()
		if sc.offerAt.IsZero() {
			sc.offered, sc.holders, isRepublished = now, s.nearest(author), true
		}
		if isRepublished && now.Sub(sc.offered) < 4*lifetimes*s.interval {
			sc.offerAt = now.Add(retry.Jitter(s.interval, 1.1, 1.9))
		}
		sc.expires = now.Add(lifetimes * s.interval)
	})
	s.deps.Store.saveCustody(author, true)
}

// add stores notices from other nodes.
func (s *Service) add(author ledger.AuthorID, all []*notice) {
	if !s.deps.Store.add(author, all) {
		return
	}
	s.reschedule(author, func(*schedule) {})
	s.enforceLimit()
	s.deps.OnChange(author)
}

func (s *Service) enforceLimit() {
	const slack = maxStrangers / 16 // spares most changes the ranking
	store := s.deps.Store
	s.mu.Lock()
	isOver := store.size() > s.evictAt
	s.mu.Unlock()
	if !isOver {
		return
	}
	store.evict(maxStrangers-slack, s.kept())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.evictAt = max(maxStrangers, store.size()+slack)
	maps.DeleteFunc(s.schedules, func(author ledger.AuthorID, _ schedule) bool { return store.get(author) == nil })
}

// kept adds the authors that the user has just asked about to Deps.Kept.
func (s *Service) kept() map[ledger.AuthorID]bool {
	kept := s.deps.Kept()
	for author, l := range s.recent.All() {
		kept[author] = kept[author] || time.Since(l.began) < s.interval
	}
	return kept
}

// Run does a custodian's work until ctx ends, and then stops all lookups.
func (s *Service) Run(ctx context.Context) {
	defer s.tasks.StopAll()
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.handoverLoop(ctx) })
	for retry.Sleep(ctx, retry.Jitter(s.interval/scansPerInterval, 0.5, 1.5)) {
		if s.isOnline() {
			s.scan(ctx)
		}
	}
}

func (s *Service) isOnline() bool { return s.deps.Router != nil && len(s.deps.Net.Connected()) > 0 }

// scan offers the notices that nobody else has offered for an interval, and forgets expired ones.
func (s *Service) scan(ctx context.Context) {
	kept := s.kept()
	var g errgroup.Group
	g.SetLimit(maxOffering)
	for author := range s.deps.Store.all() {
		var isDue, isExpired bool
		s.reschedule(author, func(sc *schedule) {
			if isDue = !sc.offerAt.IsZero() && time.Now().After(sc.offerAt); isDue {
				sc.offerAt = time.Time{}
			}
			isExpired = time.Now().After(sc.expires)
		})
		switch {
		case ctx.Err() != nil:
		case isDue:
			if s.isNear(author) {
				s.takeCustody(author, false)
			} else { // this offer hands them over
				s.deps.Store.saveCustody(author, false)
			}
			g.Go(func() error { s.start(author, true).Wait(ctx); return nil })
		case isExpired && !kept[author]:
			// A restriction that a stored log lacks must stay.
			if isPending, _ := s.deps.Store.Pending(author); !isPending || s.deps.Store.localLog(author).Rank == 0 {
				s.deps.Store.remove(author)
				s.reschedule(author, func(*schedule) {})
			}
		}
	}
	_ = g.Wait() // no offer returns an error
}
