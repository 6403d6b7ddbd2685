package p2p

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	minMembers    = 4 // with fewer peers of its own network connected, the node looks for more
	maxCandidates = 64
	maxDials      = 8 // most concurrent dials to bootstrap and remembered peers
	minBackoff    = time.Second
	maxBackoff    = 5 * time.Minute
	dialTimeout   = 20 * time.Second
)

// backoff schedules the next dial attempt after a failure.
type backoff struct {
	delay time.Duration
	next  time.Time
}

// failed doubles the delay, up to a limit, and shortens it by up to a quarter
// at random, so that nodes which lost the same peer do not return in step.
func (b *backoff) failed(now time.Time) {
	b.delay = retry.Backoff{Min: minBackoff, Max: maxBackoff}.Next(b.delay)
	b.next = now.Add(retry.Jitter(b.delay, 0.75, 1))
}

// bootstrap dials configured and previously known peers whenever fewer than minMembers peers of this network are
// connected.
func (h *Host) bootstrap(ctx context.Context) error {
	history := map[peer.ID]*backoff{}
	for {
		h.permitBootstrap() // each time, because other permits can evict these
		lost := h.presence.lost.wait()
		wait := maxBackoff
		if h.memberCount() < minMembers {
			wait = h.dialCandidates(ctx, history)
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case <-lost:
			timer.Stop()
		case <-timer.C:
		}
	}
}

// permitBootstrap exempts the configured bootstrap peers from the restrictions on dialling private addresses.
func (h *Host) permitBootstrap() {
	for _, s := range h.cfg.Bootstrap {
		if info, err := ParseAddr(s); err == nil {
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

// dialCandidates dials the bootstrap and remembered peers whose backoff in history has expired. It updates history and
// returns the time until the next retry.
func (h *Host) dialCandidates(ctx context.Context, history map[peer.ID]*backoff) time.Duration {
	candidates := h.candidates()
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
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			dialCtx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			way := ByKnown
			if h.IsNamed(id) {
				way = ByBootstrap
			}
			err := h.connectBy(dialCtx, info, way)
			if other, ok := errors.AsType[sec.ErrPeerIDMismatch](err); ok {
				h.dialSuccessor(dialCtx, peer.AddrInfo{ID: other.Actual, Addrs: info.Addrs}, way)
			}
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				*b = backoff{}
				return
			}
			b.failed(time.Now())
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

// candidates returns the peers to dial, with all their addresses: the configured bootstrap peers and those remembered
// from earlier runs, unless they are already connected.
func (h *Host) candidates() map[peer.ID]peer.AddrInfo {
	addrs := h.cfg.Bootstrap
	if h.cfg.Known != nil {
		known := h.cfg.Known()
		addrs = append(addrs[:len(addrs):len(addrs)], known[:min(len(known), maxCandidates)]...)
	}
	out := map[peer.ID]peer.AddrInfo{}
	for _, s := range addrs {
		info, err := ParseAddr(s)
		if err != nil || info.ID == h.ID() || h.bans.has(info.ID) ||
			h.base.Network().Connectedness(info.ID) == network.Connected {
			continue
		}
		info.Addrs = append(info.Addrs, out[info.ID].Addrs...)
		out[info.ID] = info
	}
	return out
}
