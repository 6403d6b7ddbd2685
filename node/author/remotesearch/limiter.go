package remotesearch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sentinel"
)

// Limits of an index node. A search takes up to three requests.
const (
	peerRate     = 2 // requests a second
	peerBurst    = 20
	trackedPeers = 16384
	// maxRunning bounds the work for all peers together, because peer ids cost nothing.
	maxRunning   = 4
	queueTimeout = 500 * time.Millisecond
	// maxPerPeer keeps one peer's slow requests from taking all slots.
	maxPerPeer = maxRunning / 2
)

// A limiter limits the request rate of each peer, and the requests that run at once.
type limiter struct {
	slots slots

	mu    sync.Mutex // makes limitsOf atomic
	peers *lru.LRU[peer.ID, peerLimits]
}

type peerLimits struct {
	rate  *rate.Limiter
	slots slots
}

func newLimiter() *limiter {
	return &limiter{slots: make(slots, maxRunning), peers: lru.New[peer.ID, peerLimits](trackedPeers)}
}

// acquire admits a request from a peer, or returns sentinel.ErrPeerBusy.
func (l *limiter) acquire(ctx context.Context, from peer.ID) (release func(), err error) {
	own := l.limitsOf(from)
	if !own.rate.Allow() {
		return nil, fmt.Errorf("%w: over %d requests a second", sentinel.ErrPeerBusy, peerRate)
	}
	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	if err := own.slots.acquire(ctx); err != nil {
		return nil, err
	}
	if err := l.slots.acquire(ctx); err != nil {
		own.slots.release()
		return nil, err
	}
	return func() {
		l.slots.release()
		own.slots.release()
	}, nil
}

func (l *limiter) limitsOf(p peer.ID) peerLimits {
	l.mu.Lock()
	defer l.mu.Unlock()
	limits, ok := l.peers.Get(p)
	if !ok {
		limits = peerLimits{rate.NewLimiter(peerRate, peerBurst), make(slots, maxPerPeer)}
		l.peers.Set(p, limits)
	}
	return limits
}

// slots is a semaphore.
type slots chan struct{}

func (s slots) acquire(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: too many searches at once", sentinel.ErrPeerBusy)
	}
}

func (s slots) release() { <-s }
