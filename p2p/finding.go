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
)

// Bounds of looking for members among strangers' addresses. What is found there may lead to
// machines that never asked for it.
const (
	quietFor      = 5 * time.Second // for known peers and the local network to bring members
	quietForNew   = time.Second     // for the local network, where no peer is known
	maxFound      = 32              // addresses that are dialled after one lookup
	maxKnocksAt   = 8               // at once
	knockTimeout  = 5 * time.Second
	maxKnocks     = 64 // in knocksIn
	knocksIn      = time.Hour
	leftAloneFor  = 24 * time.Hour // who was no member, or not there
	maxMisses     = 4              // dials of a peer that said who it is, before it is left alone too
	lookupTimeout = 90 * time.Second
	firstLookup   = time.Second // between the first two lookups; twice as long each time
	lastLookup    = time.Hour
	renewedAfter  = 10 * time.Minute // since when it may be short again

	announceHereEvery = 15 * time.Minute // mainline DHT forgets after half an hour
	announceAhead     = 6 * time.Hour
	announceRetry     = time.Minute
)

// A FindFunc asks the place where the members of a network meet for their addresses, and
// calls heard for each, from one goroutine. With a port it tells others that a member is
// reached there, at the address that this node is seen by.
type FindFunc func(ctx context.Context, at Rendezvous, port uint16, heard func(netip.AddrPort)) error

// A seeker finds members for a node that has few, and lets itself be found.
type seeker struct {
	network string
	find    FindFunc
	log     *slog.Logger

	port    func() uint16 // where others can dial this node; 0: nowhere
	members func() int
	knows   func() bool               // whether there are peers to dial that it has heard of
	lost    func() <-chan struct{}    // closed when somebody leaves
	isHere  func(netip.AddrPort) bool // it is this node's address, or a connected peer's
	visit   func(context.Context, ma.Multiaddr) error

	mu     sync.Mutex
	knocks []time.Time                  // guarded by mu; within knocksIn, oldest first
	failed map[netip.AddrPort]time.Time // guarded by mu; within leftAloneFor
	missed map[netip.AddrPort]int       // guarded by mu
}

// findMembers looks for members where Config.Find does, and announces this node there.
func (h *Host) findMembers(ctx context.Context) error {
	if h.cfg.Find == nil || OnlyLoopback(h.cfg.Listen) {
		return nil
	}
	s := &seeker{
		network: h.cfg.Network, find: h.cfg.Find, log: h.log,
		port: h.openPort, members: h.members, knows: h.knowsPeers, lost: h.seen.lost.wait, isHere: h.isHere,
		visit:  func(ctx context.Context, a ma.Multiaddr) error { return h.visit(ctx, a, ByBitTorrent) },
		failed: map[netip.AddrPort]time.Time{},
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.seek(ctx) })
	g.Go(func() error { return s.announce(ctx) })
	return g.Wait()
}

// A pause is how long lookups are apart.
type pause struct {
	length  time.Duration
	next    time.Time
	renewed time.Time
}

func (p *pause) lengthen(now time.Time) {
	p.length = min(max(2*p.length, firstLookup), lastLookup)
	p.next = now.Add(p.length)
}

// renew makes the pauses short again, unless that was a moment ago: somebody who comes and
// goes does not make this node ask all the time.
func (p *pause) renew(now time.Time) {
	if p.renewed.IsZero() || now.Sub(p.renewed) >= renewedAfter {
		*p = pause{renewed: now}
	}
}

// seek looks for members while the node has few.
func (s *seeker) seek(ctx context.Context) error {
	var p pause
	few, met := time.Now(), false // since when there are few members, and whether any
	for {
		lost, now := s.lost(), time.Now()
		wait := lastLookup
		switch n := s.members(); {
		case n >= enoughMembers:
			few, met = time.Time{}, true
		case n == 0 && met:
			p.renew(now)
			met = false
			fallthrough
		default:
			met = met || n > 0
			if few.IsZero() {
				few = now
			}
			if wait = max(few.Add(s.patience()).Sub(now), p.next.Sub(now)); wait <= 0 {
				s.look(ctx)
				p.lengthen(time.Now())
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

// patience is how long others may take to bring members.
func (s *seeker) patience() time.Duration {
	if s.knows() {
		return quietFor
	}
	return quietForNew
}

func (h *Host) knowsPeers() bool {
	return len(h.cfg.Bootstrap) > 0 || h.cfg.Known != nil && len(h.cfg.Known()) > 0
}

// look asks once, and dials some of those it hears of while it still listens.
func (s *seeker) look(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found := newFound(s.mayVisit)
	var wg sync.WaitGroup
	for range maxKnocksAt {
		wg.Go(func() {
			for s.members() < enoughMembers {
				at, ok := found.take(ctx)
				if !ok || !s.mayKnockNow(time.Now()) {
					return
				}
				s.knock(ctx, at)
			}
		})
	}
	err := s.find(ctx, RendezvousOf(s.network, time.Now()), 0, found.add)
	found.end()
	wg.Wait()
	s.log.Debug("members were looked for", "heard", found.heard, "dialled", found.taken, "err", err)
}

func (s *seeker) knock(ctx context.Context, at netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, knockTimeout)
	defer cancel()
	err := s.visit(ctx, multiaddrOf(at))
	if err == nil {
		return
	}
	s.log.Debug("no member is found", "addr", at, "err", err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, is := errors.AsType[*missedError](err); is { // it may be busy, or a NAT still has the connection that asked
		if s.missed == nil || len(s.missed) >= maxKnocks {
			s.missed = map[netip.AddrPort]int{}
		}
		if s.missed[at]++; s.missed[at] < maxMisses {
			return
		}
	}
	s.failed[at] = time.Now()
}

// mayVisit says whether it makes sense to dial an address, and harms nobody.
func (s *seeker) mayVisit(at netip.AddrPort) bool {
	if !mayKnock(at) || s.isHere(at) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, failed := s.failed[at]
	return !failed
}

// mayKnockNow counts a dial if there may be one more. It forgets what is long ago.
func (s *seeker) mayKnockNow(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at, when := range s.failed {
		if now.Sub(when) >= leftAloneFor {
			delete(s.failed, at)
		}
	}
	for len(s.knocks) > 0 && now.Sub(s.knocks[0]) >= knocksIn {
		s.knocks = s.knocks[1:]
	}
	if len(s.knocks) >= maxKnocks {
		return false
	}
	s.knocks = append(s.knocks, now)
	return true
}

// announce tells where this node is while others can dial it, for today and for the time
// around midnight.
func (s *seeker) announce(ctx context.Context) error {
	for {
		wait := announceRetry
		if port := s.port(); port >= 1024 || port == 443 {
			if err := s.tell(ctx, port); err == nil {
				wait = announceHereEvery
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

func (s *seeker) tell(ctx context.Context, port uint16) error {
	now := time.Now()
	places := []Rendezvous{RendezvousOf(s.network, now)}
	if next := RendezvousOf(s.network, now.Add(announceAhead)); next != places[0] {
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
