package notices

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	maxLookups = 256
	// maxAsked limits the nodes that one lookup asks.
	maxAsked = 128
	// lookupTimeout limits a lookup, and maxWait how long a caller waits for it.
	lookupTimeout = 30 * time.Second
	maxWait       = 5 * time.Second
	// Nodes that have left never respond. So callers stop waiting once nothing has happened for minQuiet, or for
	// quietFactor times the slowest response.
	minQuiet    = 500 * time.Millisecond
	quietFactor = 3
	// farQuiet replaces minQuiet until a node near the key has answered. A fast neighbour says nothing about how long
	// the next step of the walk takes.
	farQuiet = 2 * time.Second
	// reuseTTL is how long the result of a lookup serves further callers.
	reuseTTL = 10 * time.Second
)

// A Lookup is a search for the notices of one author. What it finds goes into the Store, also after Wait returns.
type Lookup struct {
	author   ledger.AuthorID
	isOffer  bool
	began    time.Time
	done     chan struct{}
	fetching chan struct{} // held while notices are downloaded, so that only one node sends them

	mu         sync.Mutex
	asked      map[peer.ID]bool // true for providers
	logs       map[peer.ID]Version
	transfers  int  // running downloads
	isNear     bool // a node near the key has answered
	hasOutside bool // a node that is not a neighbour has answered
	hasAuthor  bool // a node of the author has answered
	lastEvent  time.Time
	quiet      time.Duration
}

// A lookupResult says when a lookup was answered, and by whom. See Status.
type lookupResult struct {
	at             time.Time
	onlyNeighbours bool
	hasOutside     bool
	hasAuthor      bool
}

// LookUp starts to search for author's notices, unless it has just done so.
func (s *Service) LookUp(author ledger.AuthorID) *Lookup {
	l, ok := s.recent.Get(author)
	if !ok || time.Since(l.began) > reuseTTL || l.hasFailed() {
		return s.LookUpAgain(author)
	}
	return l
}

// LookUpAgain is like LookUp, but always asks.
func (s *Service) LookUpAgain(author ledger.AuthorID) *Lookup {
	l := s.start(author, false)
	s.recent.Set(author, l)
	return l
}

// Offer is like LookUp, but always asks, and offers the custodians what this node and its copy of the log know.
func (s *Service) Offer(ctx context.Context, author ledger.AuthorID) *Lookup {
	if s.isOnline() {
		s.importLog(ctx, author)
		s.takeCustody(author, true)
	}
	return s.start(author, true)
}

// importLog adds the notices that author's log has gained since the last call.
func (s *Service) importLog(ctx context.Context, author ledger.AuthorID) {
	var since Version
	s.reschedule(author, func(sc *schedule) { since = sc.imported })
	before := s.deps.Store.get(author)
	now, err := s.deps.Store.importLog(ctx, author, since)
	if err != nil {
		s.log.Debug("cannot prove the notices of a log", "author", author, "err", err)
	}
	s.reschedule(author, func(sc *schedule) { sc.imported = now })
	if s.deps.Store.localLog(author).isFrozen && !maps.Equal(before, s.deps.Store.get(author)) {
		s.enforceLimit()
		s.deps.OnChange(author) // the evidence may prove a restriction of the other history
	}
}

func (s *Service) start(author ledger.AuthorID, isOffer bool) *Lookup {
	l := &Lookup{
		author:   author,
		isOffer:  isOffer,
		began:    time.Now(),
		done:     make(chan struct{}),
		fetching: make(chan struct{}, 1),
		asked:    map[peer.ID]bool{},
		logs:     map[peer.ID]Version{},
		quiet:    minQuiet,
	}
	s.mu.Lock()
	s.started++
	key := strconv.Itoa(s.started)
	s.mu.Unlock()
	if s.isOnline() {
		_, leave, err := s.tasks.Join(key, func() any { return nil },
			func(ctx context.Context, _ *transfers.Task[any]) error {
				s.run(ctx, l)
				return nil
			})
		if err == nil {
			leave()
			return l
		}
		s.log.Debug("cannot look up notices", "author", author, "err", err)
	}
	close(l.done)
	return l
}

// run asks each node on the way to the custodians, as soon as it is known.
func (s *Service) run(ctx context.Context, l *Lookup) {
	defer close(l.done)
	var wg sync.WaitGroup
	defer wg.Wait()
	s.deps.Router.Walk(ctx, peers.LogKey(l.author), func(p peer.ID, isProvider bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		wasProvider, wasAsked := l.asked[p]
		limit := maxAsked
		if isProvider {
			limit /= 2 // anyone can claim to be one
		}
		if !wasAsked && len(l.asked) >= limit {
			return
		}
		if l.asked[p] = wasProvider || isProvider; !wasAsked {
			wg.Go(func() { s.ask(ctx, l, p) })
		}
	})
}

// ask compares notices with p.
func (s *Service) ask(ctx context.Context, l *Lookup, p peer.ID) {
	set, sentAt := s.deps.Store.get(l.author), time.Now()
	a, err := s.request(ctx, p, request{Author: l.author, Sum: set.sum(), Offer: l.isOffer && set != nil})
	if err != nil {
		l.update(func() {})
		return
	}
	l.update(func() { l.transfers, l.quiet = l.transfers+1, max(l.quiet, quietFactor*time.Since(sentAt)) })
	defer l.update(func() { l.transfers, l.logs[p] = l.transfers-1, a.Log })
	if !l.isOffer {
		log := s.deps.Store.localLog(l.author)
		maps.DeleteFunc(a.List, func(slot Slot, v Version) bool { return !log.lacks(slot, v) })
	}
	if len(a.List) > 0 {
		select {
		case l.fetching <- struct{}{}:
			defer func() { <-l.fetching }()
		case <-time.After(minQuiet): // a slow node must not hold up the others
		}
	}
	if _, err := s.fetch(ctx, p, l.author, a.List); err != nil {
		s.log.Debug("cannot get notices", "peer", p, "author", l.author, "err", err)
		return
	}
	s.acceptFileDate(p, l.author, a.File)
	isOutside := s.deps.Router.IsOutside(p)
	l.update(func() {
		l.isNear, l.hasOutside = l.isNear || !a.Far, l.hasOutside || isOutside
		l.hasAuthor = l.hasAuthor || a.Own
		if l.isNear {
			expectsOutside := s.deps.Router.ExpectsOutside()
			s.deps.Store.lookedUp.Set(l.author, lookupResult{
				at:             s.deps.Now(),
				onlyNeighbours: expectsOutside && !l.hasOutside,
				hasOutside:     expectsOutside && l.hasOutside,
				hasAuthor:      l.hasAuthor,
			})
		}
	})
}

// update runs f under mu, and counts as progress.
func (l *Lookup) update(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
	l.lastEvent = time.Now()
}

func (l *Lookup) hasFailed() bool {
	select {
	case <-l.done:
		return !l.isNear
	default:
		return false
	}
}

// Wait returns when l has ended, or only nodes that seem to have left are outstanding.
func (l *Lookup) Wait(ctx context.Context) {
	for wait := l.timeToWait(); wait > 0; wait = l.timeToWait() {
		select {
		case <-l.done:
			return
		case <-ctx.Done():
			return
		case <-time.After(min(wait, minQuiet)): // an answer can shorten the wait
		}
	}
}

func (l *Lookup) timeToWait() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	wait := l.quiet
	if !l.isNear {
		wait = max(wait, farQuiet)
	}
	if l.transfers == 0 && !l.lastEvent.IsZero() {
		wait -= time.Since(l.lastEvent)
	}
	return min(wait, maxWait-time.Since(l.began))
}

// Sources returns the nodes that may have a newer copy of the log than have: those that said so, and the providers
// that have not answered.
func (l *Lookup) Sources(have Version) (all []peer.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for p, isProvider := range l.asked {
		if v, ok := l.logs[p]; v.After(have) || (isProvider && !ok) {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b peer.ID) int { return cmp.Compare(l.logs[b].Rank, l.logs[a].Rank) })
	return all[:min(len(all), peers.MaxParallelQueries)]
}

// FoundLog reports whether a node has answered that it stores the log.
func (l *Lookup) FoundLog() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(l.logs)), func(v Version) bool { return v.Rank > 0 })
}
