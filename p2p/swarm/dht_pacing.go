package swarm

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// libtorrent bans the sender of 50 packets in ten seconds. One DHT node gets at most 30 queries in that time.
	nodeQueryRate, nodeQueryBurst = 2, 10
	maxPacedNodes                 = 8192 // more than get a query in ten seconds
	// announceSpacing is the least time between the starts of two announcements. mainlinePacketRate allows fewer.
	announceSpacing = 50 * time.Millisecond
)

// A pacedConn delays the queries for a DHT node that has had too many. Responses are not delayed.
type pacedConn struct {
	net.PacketConn
	delayed atomic.Int32 // queries that are waiting
	closed  context.Context
	stop    context.CancelFunc

	mu     sync.Mutex
	byNode *lru.LRU[string, *rate.Limiter]
}

func newPacedConn(c net.PacketConn) *pacedConn {
	closed, stop := context.WithCancel(context.Background())
	return &pacedConn{PacketConn: c, closed: closed, stop: stop, byNode: lru.New[string, *rate.Limiter](maxPacedNodes)}
}

func (c *pacedConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if bytes.HasSuffix(b, []byte("1:y1:qe")) {
		c.awaitTurn(to.String())
	}
	return c.PacketConn.WriteTo(b, to)
}

func (c *pacedConn) awaitTurn(node string) {
	c.mu.Lock()
	limiter, ok := c.byNode.Get(node)
	if !ok {
		limiter = rate.NewLimiter(nodeQueryRate, nodeQueryBurst)
		c.byNode.Set(node, limiter)
	}
	c.mu.Unlock()
	if delay := limiter.Reserve().Delay(); delay > 0 {
		c.delayed.Add(1)
		defer c.delayed.Add(-1)
		retry.Sleep(c.closed, delay)
	}
}

func (c *pacedConn) Close() error {
	c.stop()
	return c.PacketConn.Close()
}

// announceGate starts announcements only as fast as the DHT nodes take them, so that lookups for which a user waits do
// not queue behind them.
type announceGate struct {
	mu      sync.Mutex // held by the announcement that starts next
	running atomic.Int32
}

// enter waits until no announcement runs, or isFree returns true. The caller must call leave afterwards.
func (g *announceGate) enter(ctx context.Context, isFree func() bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.running.Load() > 0 && retry.Sleep(ctx, announceSpacing) {
		if isFree() {
			break
		}
	}
	g.running.Add(1)
}

func (g *announceGate) leave() { g.running.Add(-1) }
