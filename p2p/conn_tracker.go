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

// Watch over the connections that raw streams run on. One that has brought
// nothing for a while is asked for a sign of life; the asking becomes rarer the
// longer nothing was wanted of it.
const (
	connCheckInterval   = time.Second
	minIdleBeforePing   = 3 * time.Second
	maxConnPingInterval = 15 * time.Second
	connPingTimeout     = 5 * time.Second
	// relayLinger is how long a relayed connection stays open beside a direct one,
	// for what is in flight.
	relayLinger = 10 * time.Second
)

// connTracker are the connections that raw streams run on.
type connTracker struct {
	mu sync.Mutex
	m  map[network.Conn]*trackedConn
}

// A trackedConn is a connection with raw streams.
type trackedConn struct {
	tracker    *connTracker
	conn       network.Conn
	lastActive atomic.Int64 // when bytes came or a sign of life, Unix nanoseconds
	pinging    atomic.Bool
	lastPing   atomic.Int64         // when it was last asked
	streams    map[*streamConn]bool // guarded by wires.mu
}

func newConnTracker() *connTracker { return &connTracker{m: map[network.Conn]*trackedConn{}} }

// attach makes a stream a connection, whose bytes take a road. done, nil for one that the
// peer opened, is called when it is closed.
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

// closeRelayed cuts off the streams that this node dialled to a peer through relays:
// there is a direct connection now.
func (ws *connTracker) closeRelayed(id peer.ID) {
	ws.closeStreams(id, func(c *streamConn) bool { return c.dialed && c.tracked.conn.Stat().Limited })
}

// closeStreams cuts off those raw streams with a peer that are to end.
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

// watchConns closes connections that died without a word, as when a cable is
// pulled, so that other roads are tried within seconds.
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

// dueForPing are the wires to be asked for a sign of life now.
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

// checkLiveness closes the connection of a wire that gives no sign of life.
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

// pingConn has the peer answer a ping (github.com/libp2p/specs, ping) on this
// very connection: there may be another one that lives.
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

// onConn is told of every new connection. A direct one makes those through relays
// needless, and one through a relay is the way to a hole.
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
