package site

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
)

// The nodes of a site find each other through DHT provider records. The DHT key is derived from the secret.
const (
	// minDiscoveryInterval is the initial pause between searches for other nodes of this node's site. The pause grows
	// to maxDiscoveryInterval, and is reset when the last such node disconnects.
	minDiscoveryInterval = 2 * time.Second
	maxDiscoveryInterval = 5 * time.Minute
	// A node whose number of members has not changed for settledAfter searches the DHT only every
	// settledLookupInterval. Newcomers search for themselves.
	settledAfter, settledLookupInterval = 15 * time.Minute, 2 * time.Hour
	// discoveryTimeout limits one search for other nodes of this node's site. It includes the time to authenticate
	// them.
	discoveryTimeout = time.Minute
	// targetMembers is how many nodes of its site this node connects to before it stops searching for more. In a large
	// site, each node knows a random subset.
	targetMembers = 64
	// maxDiscovered limits the results of one DHT search. maxParallelHandshakes limits concurrent handshakes.
	maxDiscovered, maxParallelHandshakes = 512, 16
	// maxRedials is how many disconnected nodes of this node's site are redialled in each search. After a network
	// partition, one successful redial reconnects the halves.
	maxRedials    = 8
	lostMemberTTL = 24 * time.Hour
	// redialInterval is the longest pause between two attempts to reach a silent member.
	redialInterval = 8 * time.Second
	// minPeerBackoff is the first delay before retrying an unreachable peer. The delay doubles up to maxPeerBackoff,
	// because records of departed peers stay in the DHT for two days.
	minPeerBackoff, maxPeerBackoff = 4 * time.Second, time.Hour
)

// peerBackoff records how many handshakes with a peer failed, and when to try again.
type peerBackoff struct {
	attempts int
	until    time.Time
}

// next returns the backoff after another handshake failed with err. wasMember means that the peer passed the handshake
// in the past, which lowers the maximum delay.
func (v peerBackoff) next(err error, wasMember bool) peerBackoff {
	pause := retry.Backoff{Min: minPeerBackoff, Max: maxPeerBackoff}.Delay(v.attempts)
	switch {
	case errors.Is(err, errNotMember):
		pause = maxPeerBackoff
	case wasMember:
		pause = min(pause, maxDiscoveryInterval)
	}
	return peerBackoff{v.attempts + 1, time.Now().Add(retry.Jitter(pause, 0.75, 1))}
}

// A lookupSchedule decides which rounds of discovery search the DHT, which is most of an idle member's traffic.
type lookupSchedule struct {
	members             int
	changed, lastLookup time.Time
}

// take reports whether a node with the given number of connected members searches now.
func (l *lookupSchedule) take(members int) bool {
	if members != l.members {
		l.members, l.changed = members, time.Now()
	}
	settled := members > 0 && time.Since(l.changed) > settledAfter
	if members >= targetMembers || (settled && time.Since(l.lastLookup) < settledLookupInterval) {
		return false
	}
	l.lastLookup = time.Now()
	return true
}

// runDiscovery searches for other nodes that know this site's shared secret, until ctx ends. It searches most often
// after startup and after the last such node disconnects.
func (s *Site) runDiscovery(ctx context.Context) {
	go func() {
		if err := s.deps.Net.Provide(ctx, s.members.key.dhtKey[:]); err != nil {
			s.log.Debug("other members cannot find this node yet", "err", err)
		}
	}()
	defer s.deps.Net.StopProvide(s.members.key.dhtKey[:])
	failed := lru.New[peer.ID, peerBackoff](maxKnownPeers)
	var lookups lookupSchedule
	backoff := retry.Backoff{Min: minDiscoveryInterval, Max: maxDiscoveryInterval}
	for wait := minDiscoveryInterval; ; wait = backoff.Next(wait) {
		timer := time.NewTimer(retry.Jitter(wait, 0.5, 1))
		select {
		case <-timer.C:
		case <-s.members.emptied:
			timer.Stop()
			if wait = minDiscoveryInterval; !retry.Sleep(ctx, rand.N(minDiscoveryInterval)) {
				return
			}
		case <-ctx.Done():
			timer.Stop()
			return
		}
		s.discoverOnce(ctx, failed, lookups.take(s.members.count()))
	}
}

// discoverOnce makes one attempt to connect to other nodes that know this site's shared secret. It redials those that
// disconnected. If lookup is true, it also tries peers found in the DHT. failed records when to retry each peer
// whose handshake failed.
func (s *Site) discoverOnce(ctx context.Context, failed *lru.LRU[peer.ID, peerBackoff], lookup bool) {
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	found := s.lostMembers(true)
	if lookup {
		for info := range s.deps.Net.FindProviders(ctx, s.members.key.dhtKey[:], maxDiscovered) {
			found = append(found, info.ID)
		}
	}
	rand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	var mu sync.Mutex // makes updates of failed atomic
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, maxParallelHandshakes)
	for _, p := range found {
		if b, _ := failed.Get(p); time.Now().Before(b.until) || s.IsMember(p) {
			continue
		}
		slots <- struct{}{}
		if (s.members.count() >= targetMembers && !s.members.isKnown(p)) || ctx.Err() != nil {
			return
		}
		wg.Go(func() {
			defer func() { <-slots }()
			err := s.handshake(ctx, p)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				failed.Delete(p)
			}
			if err == nil || ctx.Err() != nil {
				return
			}
			s.log.Debug("cannot reach a discovered site member", "peer", p, "err", err)
			b, _ := failed.Get(p)
			failed.Set(p, b.next(err, s.members.isKnown(p)))
		})
	}
}

// redialSilent dials disconnected members until they count as having left, or ctx ends. Discovery would take minutes to
// heal a short partition, and until then each half would download its own copies.
func (s *Site) redialSilent(ctx context.Context) {
	for retry.Sleep(ctx, retry.Jitter(redialInterval, 0.5, 1)) {
		if s.members.count() >= targetMembers { // large sites dial when a layer needs it
			continue
		}
		var wg sync.WaitGroup
		for _, p := range s.lostMembers(false) {
			wg.Go(func() { _ = s.handshake(ctx, p) }) // the next round tries again
		}
		wg.Wait()
	}
}

// lostMembers returns up to maxRedials peers that proved knowledge of this site's shared secret and have since
// disconnected. It restores their addresses so that they can be dialled. includeLeft adds those that have left the site.
func (s *Site) lostMembers(includeLeft bool) (out []peer.ID) {
	limit := maxRedials
	if s.members.count() >= targetMembers {
		limit = 1 // most were closed at the connection limit; one redial per member heals a partition
	}
	for p, card := range s.members.lostSince(time.Now().Add(-lostMemberTTL)) {
		if len(out) == limit {
			break
		}
		if !includeLeft && s.HasLeft(p) {
			continue
		}
		if err := s.deps.SiteNetwork.Meet(p, card); err != nil {
			s.log.Debug("cannot restore a site member's addresses", "peer", p, "err", err)
		}
		out = append(out, p)
	}
	return out
}
