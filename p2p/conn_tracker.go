package p2p

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// relayLinger is how long a relayed connection stays open after a direct one is made, so that transfers in flight can
// finish.
const relayLinger = 10 * time.Second

// connTracker tracks the libp2p connections that carry a request or a raw stream, and reports those that die silently.
type connTracker struct {
	onDead func(network.Conn)

	mu sync.Mutex
	m  map[network.Conn]*trackedConn
}

// A trackedConn is a libp2p connection that is in use. It implements probeTarget.
type trackedConn struct {
	tracker *connTracker
	conn    network.Conn
	stop    context.CancelFunc // ends the liveness check
	// progress grows when a raw stream receives data, which may bypass conn, and when a probe cannot be sent.
	progress atomic.Uint64

	// Guarded by tracker.mu.
	users   int
	streams map[*streamConn]bool
}

func newConnTracker(onDead func(network.Conn)) *connTracker {
	return &connTracker{onDead: onDead, m: map[network.Conn]*trackedConn{}}
}

// acquire checks the liveness of c until the matching call of release.
func (ws *connTracker) acquire(c network.Conn) *trackedConn {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.m[c]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &trackedConn{tracker: ws, conn: c, stop: stop, streams: map[*streamConn]bool{}}
		ws.m[c] = w
		go func() {
			if watchLiveness(ctx, w) && !c.IsClosed() {
				ws.onDead(c)
			}
		}()
	}
	w.users++
	return w
}

func (w *trackedConn) release() {
	w.tracker.mu.Lock()
	defer w.tracker.mu.Unlock()
	if w.users--; w.users == 0 {
		w.stop()
		delete(w.tracker.m, w.conn)
	}
}

func (w *trackedConn) touch() { w.progress.Add(1) }

func (w *trackedConn) activity() (received, sent uint64) {
	stats := statsOf(w.conn)
	return stats.received + w.progress.Load(), stats.sent
}

// heartbeat opens and resets a stream. A ping would not do, because yamux sends none while the last is unanswered.
func (w *trackedConn) heartbeat(ctx context.Context) {
	if s, err := w.conn.NewStream(allowRelay(ctx, "heartbeat")); err == nil {
		_ = s.Reset()
	}
}

func (w *trackedConn) probe(ctx context.Context) {
	if !probeConn(ctx, w.conn) {
		w.touch()
	}
}

// attach wraps the libp2p stream s in a streamConn, and registers its connection for liveness checks. The streamConn
// reads and writes through bytes. done is called on close; it is nil for inbound streams.
func (ws *connTracker) attach(h *Host, s network.Stream, bytes byteStream, done func()) *streamConn {
	road := transportOf(s.Conn().RemoteMultiaddr())
	c := &streamConn{stream: s, bytes: bytes, plain: h.plain, count: h.stats.forTransport(road), done: done, dialed: done != nil}
	if m, ok := bytes.(*switchingStream); ok {
		m.onBroken = func() { _ = c.Close() }
	}
	if s.Conn().Stat().Limited {
		c.budget = h.budget
	}
	h.used.add(s.Conn().RemotePeer())
	c.closed, c.stop = context.WithCancel(context.Background())
	c.tracked = ws.acquire(s.Conn())
	ws.mu.Lock()
	defer ws.mu.Unlock()
	c.tracked.streams[c] = true
	return c
}

func (w *trackedConn) detach(c *streamConn) {
	w.tracker.mu.Lock()
	delete(w.streams, c)
	w.tracker.mu.Unlock()
	w.release()
}

// closeRelayed resets the outbound relayed streams to a peer. It is called once a direct connection exists.
func (ws *connTracker) closeRelayed(id peer.ID) {
	ws.closeStreams(id, func(c *streamConn) bool { return c.dialed && c.tracked.conn.Stat().Limited })
}

// closeStreams resets the peer's raw streams that match the predicate.
func (ws *connTracker) closeStreams(id peer.ID, which func(*streamConn) bool) {
	var matched []*streamConn
	ws.mu.Lock()
	for conn, w := range ws.m {
		for c := range w.streams {
			if conn.RemotePeer() == id && which(c) {
				matched = append(matched, c)
			}
		}
	}
	ws.mu.Unlock()
	for _, c := range matched {
		c.stream.Reset() // can block if the peer does not read
	}
}

// closeDead closes a connection that stopped responding, so that its users fail and can try other peers or transports.
func (h *Host) closeDead(c network.Conn) {
	h.stats.deadConns.Add(1)
	h.log.Debug("connection died", "peer", c.RemotePeer(), "addr", c.RemoteMultiaddr().String())
	if err := c.Close(); err != nil {
		h.log.Debug("dead connection not closed cleanly", "peer", c.RemotePeer(), "err", err)
	}
}

// onConn handles a new connection. If it is direct, it replaces the relayed connections to the same peer. If it is
// relayed, the node looks up its own public address, which it needs for NAT hole punching.
func (h *Host) onConn(_ network.Network, c network.Conn) {
	if c.Stat().Limited {
		h.refreshObservedAddr()
		return
	}
	id := c.RemotePeer()
	h.conns.closeRelayed(id)
	for _, other := range h.base.Network().ConnsToPeer(id) {
		if other.Stat().Limited {
			time.AfterFunc(relayLinger, func() { other.Close() })
		}
	}
}
