package p2p

import (
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/multiformats/go-multistream"
)

// Timing of the liveness checks on connections that carry raw (BitTorrent) streams. An idle connection is pinged, less
// often the longer it has been idle.
const (
	connCheckInterval   = time.Second
	minIdleBeforePing   = 3 * time.Second
	maxConnPingInterval = 15 * time.Second
	connPingTimeout     = 5 * time.Second
	// relayLinger is how long a relayed connection stays open after a direct one is made, so that transfers in flight
	// can finish.
	relayLinger = 10 * time.Second
)

// connTracker tracks the libp2p connections that carry raw (BitTorrent) streams, so that dead ones can be closed.
type connTracker struct {
	mu sync.Mutex
	m  map[network.Conn]*trackedConn
}

// A trackedConn is a libp2p connection that carries raw (BitTorrent) streams and is checked for liveness.
type trackedConn struct {
	tracker    *connTracker
	conn       network.Conn
	lastActive atomic.Int64 // time of the last received data, in Unix nanoseconds
	pinging    atomic.Bool
	lastPing   atomic.Int64         // time of the last ping, in Unix nanoseconds
	streams    map[*streamConn]bool // the connection's open streams; guarded by tracker.mu
}

func newConnTracker() *connTracker { return &connTracker{m: map[network.Conn]*trackedConn{}} }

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
	c.closed, c.stop = context.WithCancel(context.Background())
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.m[s.Conn()]
	if w == nil {
		w = &trackedConn{tracker: ws, conn: s.Conn(), streams: map[*streamConn]bool{}}
		w.touch()
		ws.m[s.Conn()] = w
	}
	w.streams[c] = true
	c.tracked = w
	return c
}

func (w *trackedConn) detach(c *streamConn) {
	w.tracker.mu.Lock()
	defer w.tracker.mu.Unlock()
	delete(w.streams, c)
	if len(w.streams) == 0 {
		delete(w.tracker.m, w.conn)
	}
}

func (w *trackedConn) touch() { w.lastActive.Store(time.Now().UnixNano()) }

// closeRelayed resets the outbound relayed streams to a peer. It is called once a direct connection exists.
func (ws *connTracker) closeRelayed(id peer.ID) {
	ws.closeStreams(id, func(c *streamConn) bool { return c.dialed && c.tracked.conn.Stat().Limited })
}

// closeStreams resets the peer's raw streams that match the predicate.
func (ws *connTracker) closeStreams(id peer.ID, which func(*streamConn) bool) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for conn, w := range ws.m {
		if conn.RemotePeer() != id {
			continue
		}
		for c := range w.streams {
			if which(c) {
				c.stream.Reset()
			}
		}
	}
}

// watchConns closes connections that died silently, as when a cable is pulled, so that other transports are tried
// within seconds.
func (h *Host) watchConns(ctx context.Context) error {
	tick := time.NewTicker(connCheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case now := <-tick.C:
			for _, w := range h.conns.dueForPing(now) {
				go h.checkLiveness(ctx, w)
			}
		}
	}
}

// dueForPing returns the idle connections to ping now and marks them as being pinged.
func (ws *connTracker) dueForPing(now time.Time) []*trackedConn {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	var out []*trackedConn
	for _, w := range ws.m {
		silence := now.Sub(time.Unix(0, w.lastActive.Load()))
		since := now.Sub(time.Unix(0, w.lastPing.Load()))
		if silence >= minIdleBeforePing && since >= min(max(silence/2, minIdleBeforePing), maxConnPingInterval) && w.pinging.CompareAndSwap(false, true) {
			w.lastPing.Store(now.UnixNano())
			out = append(out, w)
		}
	}
	return out
}

// checkLiveness pings a connection and closes it if neither a reply nor other data arrives.
func (h *Host) checkLiveness(ctx context.Context, w *trackedConn) {
	defer w.pinging.Store(false)
	before := w.lastActive.Load()
	ctx, cancel := context.WithTimeout(allowRelay(ctx, "ping"), connPingTimeout)
	defer cancel()
	err := pingConn(ctx, w.conn)
	if err == nil || w.lastActive.Load() != before || w.conn.IsClosed() || context.Cause(ctx) == context.Canceled {
		return
	}
	h.stats.deadConns.Add(1)
	h.log.Debug("connection died", "peer", w.conn.RemotePeer(), "addr", w.conn.RemoteMultiaddr().String(), "err", err)
	if err := w.conn.Close(); err != nil {
		h.log.Debug("dead connection not closed cleanly", "peer", w.conn.RemotePeer(), "err", err)
	}
}

// pingConn pings the peer (github.com/libp2p/specs, ping) over c specifically, because another connection to the peer
// may be alive while c is dead.
func pingConn(ctx context.Context, c network.Conn) error {
	s, err := c.NewStream(ctx)
	if err != nil {
		return err
	}
	defer s.Reset()
	if d, ok := ctx.Deadline(); ok {
		s.SetDeadline(d)
	}
	var sent, got [ping.PingSize]byte
	rand.Read(sent[:])
	ended := context.AfterFunc(ctx, func() { s.Reset() })
	defer ended()
	if err := multistream.SelectProtoOrFail(ping.ID, s); err != nil {
		return err
	}
	if _, err := s.Write(sent[:]); err != nil {
		return err
	}
	if _, err := io.ReadFull(s, got[:]); err != nil {
		return err
	}
	if !bytes.Equal(sent[:], got[:]) {
		return io.ErrUnexpectedEOF
	}
	return nil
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
