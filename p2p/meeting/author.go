package meeting

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// pollInterval is the time between two polls. Each costs about 460 bytes, and together they are most of the traffic.
	pollInterval = 7 * time.Second
	// listingInterval is the time between announcements. The strictest DHT nodes forget one after 30 minutes.
	listingInterval = 24 * time.Minute
	// maxListingBackoff is the longest wait after an announcement that no DHT node took, or that most have lost.
	maxListingBackoff = 5 * time.Minute
	maxPollFailures   = 2 // in a row, after which a DHT node is no longer polled
	maxKnocksPerPoll  = 8
	maxGreeted        = 4096 // callers that the author remembers
)

// A listing is the author's entry at one DHT node.
type listing struct {
	node     netip.AddrPort
	seenAs   netip.AddrPort
	failures int
}

// author is the state of one call of Listen.
type author struct {
	*Service
	authorKey, callersKey Key
	listings              []listing // the next one to poll comes first
	greeted               *lru.LRU[netip.AddrPort, struct{}]
}

// Listen lists the node with the peer ID self in the DHT, and opens its NAT for its callers. It returns when ctx is
// done, or isNeeded returns false.
func (s *Service) Listen(ctx context.Context, self string, isNeeded func() bool) {
	a := &author{Service: s, greeted: lru.New[netip.AddrPort, struct{}](maxGreeted)}
	a.authorKey, a.callersKey = KeysOf(s.cfg.Network, self)
	backoff := retry.Backoff{Min: pollInterval, Max: maxListingBackoff}
	var announced time.Time
	var accepted int // by how many DHT nodes
	var pause time.Duration
	for ctx.Err() == nil && isNeeded() {
		age, isMostlyLost := time.Since(announced), len(a.listings) <= accepted/2
		if age >= listingInterval {
			pause = 0
		}
		if age >= listingInterval || (isMostlyLost && age >= pause) {
			a.announce(ctx)
			announced, accepted, pause = time.Now(), len(a.listings), backoff.Next(pause)
		}
		a.poll(ctx)
		retry.Sleep(ctx, pollInterval)
	}
	if !announced.IsZero() {
		s.cfg.Log.Debug("no longer listening for callers")
	}
}

// announce lists the author at the nearest DHT nodes. It keeps those that then show her, since only they get callers.
func (a *author) announce(ctx context.Context) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	a.listings = nil
	for _, node := range a.cfg.DHT.Lookup(ctx, a.authorKey, func(netip.AddrPort, []netip.AddrPort) {}) {
		wg.Go(func() {
			if err := a.cfg.DHT.Announce(ctx, node, a.authorKey); err != nil {
				return
			}
			shown, err := a.cfg.DHT.Ask(ctx, node, a.authorKey)
			if err != nil || len(shown.Peers) == 0 {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			a.listings = append(a.listings, listing{node: node, seenAs: shown.SeenAs})
		})
	}
	wg.Wait()
	a.cfg.Log.Debug("listed for callers in BitTorrent's DHT", "nodes", len(a.listings))
}

// poll asks the next DHT node that answers for callers, and knocks at them.
func (a *author) poll(ctx context.Context) {
	for range len(a.listings) {
		l := a.listings[0]
		a.listings = a.listings[1:]
		answer, err := a.cfg.DHT.Ask(ctx, l.node, a.callersKey)
		if err != nil {
			if l.failures++; l.failures < maxPollFailures {
				a.listings = append(a.listings, l)
			}
			continue
		}
		a.greet(answer.Peers)
		if answer.SeenAs != l.seenAs { // the router has a new address, or has forgotten the mapping
			err = a.cfg.DHT.Announce(ctx, l.node, a.authorKey)
		}
		if err == nil {
			l.seenAs = answer.SeenAs
		}
		a.listings = append(a.listings, listing{node: l.node, seenAs: l.seenAs})
		return
	}
}

// greet knocks at a random sample of the callers, new ones first. The others stay listed for up to 45 minutes and may
// call again, so they get short knocks.
func (a *author) greet(callers []netip.AddrPort) {
	var fresh, old []netip.AddrPort
	for _, at := range a.sample(callers, len(callers)) {
		if _, isOld := a.greeted.Get(at); isOld {
			old = append(old, at)
		} else {
			fresh = append(fresh, at)
		}
	}
	all := slices.Concat(fresh, old)
	for i, at := range all[:min(len(all), maxKnocksPerPoll)] {
		a.greeted.Set(at, struct{}{})
		a.knock(at, i >= len(fresh))
	}
}

// sample returns up to n of the addresses that may be dialled, in random order and without duplicates.
func (s *Service) sample(addrs []netip.AddrPort, n int) []netip.AddrPort {
	addrs = slices.Compact(slices.SortedFunc(slices.Values(addrs), netip.AddrPort.Compare))
	addrs = slices.DeleteFunc(addrs, func(at netip.AddrPort) bool { return !at.Addr().Is4() || !s.cfg.MayDial(at) })
	rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
	return addrs[:min(len(addrs), n)]
}
