package p2p

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
)

// Limits of the search for this network's nodes in the BitTorrent DHT. Addresses found there are untrusted and may
// point to uninvolved machines.
const (
	discoveryDelay        = 5 * time.Second // delays the BitTorrent DHT search, to try known peers and mDNS first
	discoveryDelayNoPeers = time.Second     // head start of mDNS over the BitTorrent DHT if no peer is known
	maxFound              = 32              // most addresses dialled after one BitTorrent DHT lookup
	maxConcurrentProbes   = 8
	probeTimeout          = 5 * time.Second
	maxProbes             = 64 // most dials per probeWindow to addresses from the BitTorrent DHT
	probeWindow           = time.Hour
	probeCooldown         = 24 * time.Hour // longest wait before redialling an address where no node was found
	maxMisses             = 4              // failed dials of a node before it counts as absent
	lookupTimeout         = 90 * time.Second
	minLookupInterval     = time.Second // first pause between BitTorrent DHT lookups; it doubles each time
	maxLookupInterval     = time.Hour
	backoffResetInterval  = 10 * time.Minute // minimum time between resets of the BitTorrent DHT lookup backoff

	// The dial rate limit reserves some dials for addresses that several BitTorrent DHT nodes returned. An address
	// from a single DHT node is dialled only if fewer than maxUnconfirmedProbes dials were made in the last
	// probeWindow. Each further DHT node that returned it raises this threshold by probesPerVote.
	maxUnconfirmedProbes = 48
	probesPerVote        = 4

	rendezvousInterval   = 15 * time.Minute // how often to announce this node in the BitTorrent DHT (TTL 30 min)
	rendezvousLeadTime   = 6 * time.Hour
	rendezvousRetryDelay = time.Minute
)

// A FindFunc looks up the nodes that have announced themselves in the BitTorrent DHT under the key at. From one
// goroutine, it calls heard with each address found, once for each DHT node that names it. If port is not 0, it also
// announces this node under the key, with that port and the node's external IP.
type FindFunc func(ctx context.Context, at Rendezvous, port uint16, heard func(netip.AddrPort)) error

// A memberFinder finds other nodes of this network in the BitTorrent DHT while few are connected, and announces this
// node there.
type memberFinder struct {
	network string
	find    FindFunc
	log     *slog.Logger

	advertise func(ctx context.Context, at Rendezvous, port4, port6 uint16) error // may be nil
	ports     func(uptime time.Duration) publicPorts

	census            func() census
	outages           func() int64              // see rejoinState
	seeksStrangers    bool                      // whether to search while the node is isolated
	knowsPeers        func() bool               // whether there are bootstrap or remembered peers
	lost              func() <-chan struct{}    // the channel is closed when a peer disconnects
	isSelfOrConnected func(netip.AddrPort) bool // whether an address is this node's or a connected peer's
	dial              func(context.Context, ma.Multiaddr) error

	state       *searchState
	needsServer func() bool // whether to search however many peers there are
	searched    func()      // is called after each search

	probes probeHistory
}

// findMembers uses Config.Find to discover other nodes of this network and to announce this node.
func (h *Host) findMembers(ctx context.Context) error {
	if h.cfg.Find == nil || OnlyLoopback(h.cfg.Listen) {
		return nil
	}
	s := &memberFinder{
		network: h.cfg.Network, find: h.cfg.Find, log: h.log,
		advertise: h.cfg.Advertise, ports: h.publicPorts,
		census: h.census, outages: h.rejoin.outages.Load, seeksStrangers: h.seeksStrangers(),
		knowsPeers: h.knowsPeers, lost: h.presence.lost.wait, isSelfOrConnected: h.isSelfOrConnected,
		state: &h.search, needsServer: h.needsServer, searched: h.meetings.checkSoon,
		dial: h.dialFound,
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.run(ctx) })
	g.Go(func() error { return s.announce(ctx) })
	g.Go(func() error { return h.seekPeersAfterMoves(ctx) })
	return g.Wait()
}

// dialFound connects to an address from the BitTorrent DHT.
func (h *Host) dialFound(ctx context.Context, a ma.Multiaddr) error {
	if !h.search.hasEnded() {
		end := h.firstDials.beginDiscovered()
		defer end()
	}
	return h.dialMember(ctx, a, ByBitTorrent)
}

// A lookupBackoff is the exponential backoff between searches for this network's nodes in the BitTorrent DHT.
type lookupBackoff struct {
	delay     time.Duration
	next      time.Time
	lastReset time.Time
	attempts  int // including those left to neighbours
}

func (p *lookupBackoff) increase(now time.Time) {
	p.attempts++
	p.delay = retry.Backoff{Min: minLookupInterval, Max: maxLookupInterval}.Next(p.delay)
	p.next = now.Add(p.delay)
}

// reset clears the backoff, at most once per backoffResetInterval, so that a flapping peer cannot cause constant
// lookups.
func (p *lookupBackoff) reset(now time.Time) {
	if p.lastReset.IsZero() || now.Sub(p.lastReset) >= backoffResetInterval {
		*p = lookupBackoff{lastReset: now}
	}
}

func (s *memberFinder) wantsPeers(c census) bool {
	return c.hasFew() || (s.seeksStrangers && c.isIsolated()) || s.needsServer()
}

// run searches the BitTorrent DHT for other nodes of this network whenever few are connected, or only neighbours.
func (s *memberFinder) run(ctx context.Context) error {
	var p lookupBackoff
	var few time.Time      // since when the node wants peers
	var prompted time.Time // when the latest prompted search began
	var outages int64
	for {
		lost, woken, now := s.lost(), s.state.wake.wait(), time.Now()
		if n := s.outages(); n != outages {
			outages = n
			p.reset(now)
		}
		wait := maxLookupInterval
		if c := s.census(); !s.wantsPeers(c) {
			few = time.Time{}
			s.state.isPrompted.Store(false)
		} else {
			if few.IsZero() {
				few = now
			}
			wait = max(few.Add(s.initialDelay()).Sub(now), p.next.Sub(now))
			if wait <= 0 {
				if c.hasTurn(p.attempts) || s.needsServer() {
					s.lookup(ctx)
				}
				p.increase(time.Now())
				continue
			}
			if s.state.isPrompted.Load() {
				wait = min(wait, prompted.Add(promptInterval).Sub(now))
				if wait <= 0 {
					prompted = now
					s.lookup(ctx)
					continue
				}
			}
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-lost:
		case <-woken:
		}
		timer.Stop()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// initialDelay returns how long known peers and mDNS get to find this network before the BitTorrent DHT is searched.
func (s *memberFinder) initialDelay() time.Duration {
	if s.knowsPeers() {
		return discoveryDelay
	}
	return discoveryDelayNoPeers
}

func (h *Host) knowsPeers() bool {
	return len(h.cfg.Bootstrap) > 0 || (h.cfg.Known != nil && len(h.cfg.Known()) > 0)
}

// lookup searches the BitTorrent DHT once for nodes of this network, and dials some of the results as they arrive.
func (s *memberFinder) lookup(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	s.state.isPrompted.Store(false)
	s.probes.expire()
	c := s.census()
	found := newLookupResults(
		func(at netip.AddrPort) bool {
			return isSafeToDial(at) && !s.isSelfOrConnected(at) && s.probes.isDue(at, c)
		},
		func(at netip.AddrPort, votes int) bool { return s.probes.spend(at, votes, c) },
	)
	var wg sync.WaitGroup
	for range maxConcurrentProbes {
		wg.Go(func() {
			for s.wantsPeers(s.census()) {
				at, ok := found.next(ctx)
				if !ok {
					return
				}
				s.probe(ctx, at)
			}
		})
	}
	err := s.find(ctx, RendezvousOf(s.network, time.Now()), 0, found.add)
	found.end()
	wg.Wait()
	s.state.answered.Store(new(err == nil))
	s.searched()
	s.log.Debug("rendezvous lookup finished", "heard", len(found.votes), "dialled", found.taken, "err", err)
}

func (s *memberFinder) probe(ctx context.Context, at netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := s.dial(ctx, multiaddrOf(at))
	if err != nil {
		s.log.Debug("no member at a rendezvous address", "addr", at, "err", err)
	}
	s.probes.record(at, err)
}
