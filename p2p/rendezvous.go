package p2p

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
)

// Bounds of looking for members among strangers' addresses. What is found there may lead to
// machines that never asked for it.
const (
	discoveryDelay        = 5 * time.Second // for known peers and the local network to bring members
	discoveryDelayNoPeers = time.Second     // for the local network, where no peer is known
	maxFound              = 32              // addresses that are dialled after one lookup
	maxConcurrentProbes   = 8               // at once
	probeTimeout          = 5 * time.Second
	maxProbes             = 64 // in probeWindow
	probeWindow           = time.Hour
	probeCooldown         = 24 * time.Hour // who was no member, or not there
	maxMisses             = 4              // dials of a peer that said who it is, before it is left alone too
	lookupTimeout         = 90 * time.Second
	minLookupInterval     = time.Second // between the first two lookups; twice as long each time
	maxLookupInterval     = time.Hour
	backoffResetInterval  = 10 * time.Minute // since when it may be short again

	rendezvousInterval   = 15 * time.Minute // mainline DHT forgets after half an hour
	rendezvousLeadTime   = 6 * time.Hour
	rendezvousRetryDelay = time.Minute
)

// A FindFunc asks the place where the members of a network meet for their addresses, and
// calls heard for each, from one goroutine. With a port it tells others that a member is
// reached there, at the address that this node is seen by.
type FindFunc func(ctx context.Context, at Rendezvous, port uint16, heard func(netip.AddrPort)) error

// A memberFinder finds members for a node that has few, and lets itself be found.
type memberFinder struct {
	network string
	find    FindFunc
	log     *slog.Logger

	port              func() uint16 // where others can dial this node; 0: nowhere
	members           func() int
	knowsPeers        func() bool               // whether there are peers to dial that it has heard of
	lost              func() <-chan struct{}    // closed when somebody leaves
	isSelfOrConnected func(netip.AddrPort) bool // it is this node's address, or a connected peer's
	dial              func(context.Context, ma.Multiaddr) error

	mu     sync.Mutex
	probes []time.Time                     // guarded by mu; within probeWindow, oldest first
	failed map[netip.AddrPort]time.Time    // guarded by mu; within probeCooldown
	missed *cache.LRU[netip.AddrPort, int] // guarded by mu
}

// findMembers looks for members where Config.Find does, and announces this node there.
func (h *Host) findMembers(ctx context.Context) error {
	if h.cfg.Find == nil || OnlyLoopback(h.cfg.Listen) {
		return nil
	}
	s := &memberFinder{
		network: h.cfg.Network, find: h.cfg.Find, log: h.log,
		port: h.publicPort, members: h.memberCount, knowsPeers: h.knowsPeers, lost: h.presence.lost.wait, isSelfOrConnected: h.isSelfOrConnected,
		dial:   func(ctx context.Context, a ma.Multiaddr) error { return h.dialMember(ctx, a, ByBitTorrent) },
		failed: map[netip.AddrPort]time.Time{},
		missed: cache.New[netip.AddrPort, int](maxProbes),
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.run(ctx) })
	g.Go(func() error { return s.announce(ctx) })
	return g.Wait()
}

// A lookupBackoff is how long lookups are apart.
type lookupBackoff struct {
	delay     time.Duration
	next      time.Time
	lastReset time.Time
}

func (p *lookupBackoff) increase(now time.Time) {
	p.delay = retry.Backoff{Min: minLookupInterval, Max: maxLookupInterval}.Next(p.delay)
	p.next = now.Add(p.delay)
}

// reset makes the pauses short again, unless that was a moment ago: somebody who comes and
// goes does not make this node ask all the time.
func (p *lookupBackoff) reset(now time.Time) {
	if p.lastReset.IsZero() || now.Sub(p.lastReset) >= backoffResetInterval {
		*p = lookupBackoff{lastReset: now}
	}
}

// run looks for members while the node has few.
func (s *memberFinder) run(ctx context.Context) error {
	var p lookupBackoff
	few, met := time.Now(), false // since when there are few members, and whether any
	for {
		lost, now := s.lost(), time.Now()
		wait := maxLookupInterval
		switch n := s.members(); {
		case n >= minMembers:
			few, met = time.Time{}, true
		case n == 0 && met:
			p.reset(now)
			met = false
			fallthrough
		default:
			met = met || n > 0
			if few.IsZero() {
				few = now
			}
			if wait = max(few.Add(s.initialDelay()).Sub(now), p.next.Sub(now)); wait <= 0 {
				s.lookup(ctx)
				p.increase(time.Now())
				continue
			}
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-lost:
		}
		timer.Stop()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// initialDelay is how long others may take to bring members.
func (s *memberFinder) initialDelay() time.Duration {
	if s.knowsPeers() {
		return discoveryDelay
	}
	return discoveryDelayNoPeers
}

func (h *Host) knowsPeers() bool {
	return len(h.cfg.Bootstrap) > 0 || h.cfg.Known != nil && len(h.cfg.Known()) > 0
}

// lookup asks once, and dials some of those it hears of while it still listens.
func (s *memberFinder) lookup(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found := newLookupResults(s.shouldDial)
	var wg sync.WaitGroup
	for range maxConcurrentProbes {
		wg.Go(func() {
			for s.members() < minMembers {
				at, ok := found.next(ctx)
				if !ok || !s.allowProbe(time.Now()) {
					return
				}
				s.probe(ctx, at)
			}
		})
	}
	err := s.find(ctx, RendezvousOf(s.network, time.Now()), 0, found.add)
	found.end()
	wg.Wait()
	s.log.Debug("members were looked for", "heard", found.count, "dialled", found.taken, "err", err)
}

func (s *memberFinder) probe(ctx context.Context, at netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := s.dial(ctx, multiaddrOf(at))
	if err == nil {
		return
	}
	s.log.Debug("no member is found", "addr", at, "err", err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, is := errors.AsType[*peerDialError](err); is { // it may be busy, or a NAT still has the connection that asked
		misses, _ := s.missed.Get(at)
		misses++
		s.missed.Set(at, misses)
		if misses < maxMisses {
			return
		}
	}
	s.failed[at] = time.Now()
}

// shouldDial says whether it makes sense to dial an address, and harms nobody.
func (s *memberFinder) shouldDial(at netip.AddrPort) bool {
	if !isSafeToDial(at) || s.isSelfOrConnected(at) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, failed := s.failed[at]
	return !failed
}

// allowProbe counts a dial if there may be one more. It forgets what is long ago.
func (s *memberFinder) allowProbe(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at, when := range s.failed {
		if now.Sub(when) >= probeCooldown {
			delete(s.failed, at)
		}
	}
	for len(s.probes) > 0 && now.Sub(s.probes[0]) >= probeWindow {
		s.probes = s.probes[1:]
	}
	if len(s.probes) >= maxProbes {
		return false
	}
	s.probes = append(s.probes, now)
	return true
}

// announce tells where this node is while others can dial it, for today and for the time
// around midnight.
func (s *memberFinder) announce(ctx context.Context) error {
	for {
		wait := rendezvousRetryDelay
		if port := s.port(); port >= 1024 || port == 443 {
			if err := s.announceOnce(ctx, port); err == nil {
				wait = rendezvousInterval
			}
		}
		if !retry.Sleep(ctx, wait) {
			return ctx.Err()
		}
	}
}

func (s *memberFinder) announceOnce(ctx context.Context, port uint16) error {
	now := time.Now()
	places := []Rendezvous{RendezvousOf(s.network, now)}
	if next := RendezvousOf(s.network, now.Add(rendezvousLeadTime)); next != places[0] {
		places = append(places, next)
	}
	for _, at := range places {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		err := s.find(ctx, at, port, func(netip.AddrPort) {})
		cancel()
		if err != nil {
			s.log.Debug("others are not told where this node is", "err", err)
			return err
		}
	}
	return nil
}
