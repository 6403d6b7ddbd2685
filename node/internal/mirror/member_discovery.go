package mirror

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// Members find each other by a record in the DHT, under a key that only they can make.
const (
	// minDiscoveryInterval is the pause before the next look for members while there is none. It grows
	// up to maxDiscoveryInterval.
	minDiscoveryInterval = 2 * time.Second
	maxDiscoveryInterval = 5 * time.Minute
	// discoveryTimeout bounds one look, with the proofs to those found.
	discoveryTimeout = time.Minute
	// targetMembers is with how many a node looks for no more: in a large site each knows
	// some, at random.
	targetMembers = 64
	// maxDiscovered bounds those taken from one look, maxParallelHandshakes those proved to at a time.
	maxDiscovered, maxParallelHandshakes = 512, 16
	// maxRedials is how many lost members are sought in each look. Where the network fell
	// apart, one of them brings the halves together.
	maxRedials    = 8
	lostMemberTTL = 24 * time.Hour
	// minPeerBackoff is how long one is left alone that was not reached, then twice as long, up
	// to maxPeerBackoff: records of who is gone stay in the DHT for two days.
	minPeerBackoff, maxPeerBackoff = 4 * time.Second, time.Hour
)

// peerBackoff is how often a peer was not found to be a member, and when to try again.
type peerBackoff struct {
	attempts int
	until    time.Time
}

// next notes another attempt at a peer in vain.
func (v peerBackoff) next(err error, wasMember bool) peerBackoff {
	pause := min(minPeerBackoff<<min(v.attempts, 16), maxPeerBackoff)
	switch {
	case errors.Is(err, errNotMember):
		pause = maxPeerBackoff
	case wasMember:
		pause = min(pause, maxDiscoveryInterval)
	}
	return peerBackoff{v.attempts + 1, time.Now().Add(pause - rand.N(pause/4))}
}

// runDiscovery looks for members until ctx ends, often while this node is alone.
func (s *Site) runDiscovery(ctx context.Context) {
	go func() {
		if err := s.deps.Net.Provide(ctx, s.members.key.dhtKey[:]); err != nil {
			s.log.Debug("other members cannot find this node yet", "err", err)
		}
	}()
	defer s.deps.Net.StopProvide(s.members.key.dhtKey[:])
	later := map[peer.ID]peerBackoff{}
	for wait := minDiscoveryInterval; ; wait = min(2*wait, maxDiscoveryInterval) {
		timer := time.NewTimer(wait/2 + rand.N(wait/2)) // or all would look at once
		select {
		case <-timer.C:
		case <-s.members.emptied:
			timer.Stop()
			if wait = minDiscoveryInterval; !peers.Sleep(ctx, rand.N(minDiscoveryInterval)) {
				return
			}
		case <-ctx.Done():
			timer.Stop()
			return
		}
		s.discoverOnce(ctx, later)
	}
}

// discoverOnce proves to members that were lost, and to those found in the DHT while there are few.
func (s *Site) discoverOnce(ctx context.Context, later map[peer.ID]peerBackoff) {
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	found := s.lostMembers()
	if s.members.count() < targetMembers {
		for info := range s.deps.Net.FindProviders(ctx, s.members.key.dhtKey[:], maxDiscovered) {
			found = append(found, info.ID)
		}
	}
	rand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	var mu sync.Mutex // guards later
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, maxParallelHandshakes)
	for _, p := range found {
		mu.Lock()
		wait := time.Now().Before(later[p].until)
		mu.Unlock()
		if wait || s.IsMember(p) {
			continue
		}
		slots <- struct{}{}
		if s.members.count() >= targetMembers && !s.members.isKnown(p) || ctx.Err() != nil {
			return
		}
		wg.Go(func() {
			defer func() { <-slots }()
			err := s.handshake(ctx, p)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				delete(later, p)
			}
			if err == nil || ctx.Err() != nil {
				return
			}
			s.log.Debug("a member that was found is not reached", "peer", p, "err", err)
			if len(later) >= maxKnownPeers {
				clear(later)
			}
			later[p] = later[p].next(err, s.members.isKnown(p))
		})
	}
}

// lostMembers gives some members that left, and has the network remember how they were reached.
func (s *Site) lostMembers() (out []peer.ID) {
	for p, card := range s.members.lostSince(time.Now().Add(-lostMemberTTL)) {
		if len(out) == maxRedials {
			break
		}
		if err := s.deps.SiteNetwork.Meet(p, card); err != nil {
			s.log.Debug("it is not known any more where a member was", "peer", p, "err", err)
		}
		out = append(out, p)
	}
	return out
}
