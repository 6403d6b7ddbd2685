package p2p

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	minMembers  = 4 // with fewer peers of its own network connected, the node looks for more
	maxDials    = 8 // most concurrent dials to bootstrap and remembered peers
	minBackoff  = time.Second
	maxBackoff  = 5 * time.Minute
	dialTimeout = 20 * time.Second
)

// backoff schedules the next dial attempt after a failure.
type backoff struct {
	delay    time.Duration
	next     time.Time
	attempts int // including those left to neighbours
}

// failed doubles the delay, up to limit, and shortens it by up to a quarter
// at random, so that nodes which lost the same peer do not return in step.
func (b *backoff) failed(now time.Time, limit time.Duration) {
	b.attempts++
	b.delay = retry.Backoff{Min: minBackoff, Max: limit}.Next(b.delay)
	b.next = now.Add(retry.Jitter(b.delay, 0.75, 1))
}

// bootstrap dials configured and previously known peers whenever fewer than minMembers peers of this network are
// connected, or only neighbours.
func (h *Host) bootstrap(ctx context.Context) error {
	history := map[peer.ID]*backoff{}
	var visitors visitorSchedule
	for {
		h.permitBootstrap() // each time, because other permits can evict these
		lost, moved := h.presence.lost.wait(), h.presence.moved.wait()
		maps.DeleteFunc(history, func(id peer.ID, _ *backoff) bool { return h.isConnected(id) })
		wait := maxBackoff
		switch c := h.census(); {
		case c.hasFew():
			due := visitors.due(h.directIPs(), h.candidates(allPeers), h.candidates(regularPeers))
			wait = h.dialCandidates(ctx, c, due, history)
		case c.isIsolated():
			wait = h.dialCandidates(ctx, c, h.candidates(outsidePeers), history)
		}
		h.firstDials.triedKnown.Store(true)
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case <-lost:
			timer.Stop()
		case <-moved:
			timer.Stop()
		case <-timer.C:
		}
	}
}

// permitBootstrap exempts the configured bootstrap peers from the restrictions on dialling private addresses.
func (h *Host) permitBootstrap() {
	for _, s := range h.cfg.Bootstrap {
		if info, err := peeraddr.Parse(s); err == nil {
			h.gate.permit(info, bootstrapPermit)
		}
	}
}

func (h *Host) memberCount() int {
	n := 0
	for _, id := range h.base.Network().Peers() {
		if h.isMember(id) {
			n++
		}
	}
	return n
}

// dialCandidates dials the candidates whose backoff in history has expired. It updates history and
// returns the time until the next retry.
func (h *Host) dialCandidates(
	ctx context.Context, c census, candidates map[peer.ID]candidate, history map[peer.ID]*backoff,
) time.Duration {
	for id := range history {
		if _, ok := candidates[id]; !ok {
			delete(history, id)
		}
	}
	var mu sync.Mutex // guards the backoffs of this round
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxDials)
	for id, info := range candidates {
		b := history[id]
		if b == nil {
			b = &backoff{}
			history[id] = b
		}
		if time.Now().Before(b.next) {
			continue
		}
		if !c.hasTurn(b.attempts) {
			b.failed(time.Now(), info.maxBackoff)
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			dialCtx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			way := ByKnown
			if h.IsNamed(id) {
				way = ByBootstrap
			}
			err := h.connectBy(dialCtx, info.AddrInfo, way)
			if other, ok := errors.AsType[sec.ErrPeerIDMismatch](err); ok {
				h.dialSuccessor(dialCtx, peer.AddrInfo{ID: other.Actual, Addrs: info.Addrs}, way)
			}
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				*b = backoff{}
				return
			}
			b.failed(time.Now(), info.maxBackoff)
			h.log.Debug("cannot reach a bootstrap peer", "peer", info.ID, "err", err, "retry_in", b.delay)
		})
	}
	wg.Wait()
	wait := maxBackoff
	for _, b := range history {
		if !b.next.IsZero() {
			wait = min(wait, max(time.Until(b.next), 100*time.Millisecond))
		}
	}
	return wait
}

// dialSuccessor connects to a node that answered at a known peer's address with a different peer ID. It does so only
// in a private network, where invitations may still name the ID that a member had before it was restored from a
// backup. The handshake checks membership as usual. way is how the address was discovered.
func (h *Host) dialSuccessor(ctx context.Context, info peer.AddrInfo, way Way) {
	if h.cfg.Members == nil || info.ID == h.ID() {
		return
	}
	h.gate.permit(info, dialTimeout)
	if err := h.connectBy(ctx, info, way); err != nil {
		h.log.Debug("cannot reach the new node at a bootstrap address", "peer", info.ID, "err", err)
	}
}
