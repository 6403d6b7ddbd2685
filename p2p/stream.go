package p2p

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
)

// streamHandler holds the function that handles incoming raw (BitTorrent) streams.
type streamHandler struct {
	f      atomic.Pointer[func(from peer.ID, c net.Conn)]
	serial atomic.Uint64
}

// HandleStream sets f as the handler of the streams that peers open with [Host.DialStream]. Each call runs in its own
// goroutine, and f must close c. Until a handler is set, such streams are refused.
func (h *Host) HandleStream(f func(from peer.ID, c net.Conn)) { h.streams.f.Store(&f) }

func (h *Host) acceptStream(s network.Stream) {
	f := h.streams.f.Load()
	switch {
	case f == nil:
		s.Reset()
	case s.Conn().Stat().Limited && h.budget.exhausted():
		s.ResetWithError(h.budget.resetCode())
	default:
		h.dispatchStream(s, s)
	}
}

func (h *Host) dispatchStream(s network.Stream, bytes byteStream) {
	h.stats.accepted.Add(1)
	(*h.streams.f.Load())(s.Conn().RemotePeer(), h.conns.attach(h, s, bytes, nil))
}

// DialStream opens a raw stream to a peer over the cheapest working transport, connecting first if needed. If the peer
// is reachable only by relay, DialStream waits briefly for a direct connection, then uses the relay, rate-limited and
// within Config.RelayBytes. A relayed stream is reset once a direct connection exists; the caller should redial.
//
// An open stream protects its connection from trimming. The peer's handler may not start until the first write.
func (h *Host) DialStream(ctx context.Context, to peer.ID) (net.Conn, error) {
	if h.bans.has(to) {
		return nil, fmt.Errorf("dialling %s: %w", to, ErrBlocked)
	}
	s, err := h.openStream(ctx, to)
	if err != nil {
		return nil, fmt.Errorf("dialling %s: %w", to, oneLine(err))
	}
	bytes := byteStream(s)
	if s.Protocol() == h.plainProto {
		m := newSwitchingStream(s)
		m.onOffer = func(o plainOffer) { h.acceptOffer(o, m) }
		bytes = m
	}
	h.stats.dialled.Add(1)
	tag := "stream/" + strconv.FormatUint(h.streams.serial.Add(1), 10)
	h.base.ConnManager().Protect(to, tag)
	return h.conns.attach(h, s, bytes, func() { h.base.ConnManager().Unprotect(to, tag) }), nil
}

func (h *Host) openStream(ctx context.Context, to peer.ID) (network.Stream, error) {
	if wait := h.directWait(to); wait > 0 {
		// Allow relays here, because hole punching starts from a relayed connection.
		direct, cancel := context.WithTimeout(ctx, wait+dialAddrTimeout)
		defer cancel()
		if err := h.routed.Connect(allowRelay(direct, "bt"), peer.AddrInfo{ID: to}); err != nil {
			return nil, err
		}
		if s, err := h.openDirect(ctx, to, wait); err == nil || !h.onlyRelayed(to) {
			return s, err
		}
	}
	if h.budget.exhausted() {
		return nil, h.budget.refusal()
	}
	s, err := h.routed.NewStream(allowRelay(ctx, "bt"), to, h.rawProtocols(to)...)
	return s, explainReset(err)
}

func (h *Host) openDirect(ctx context.Context, to peer.ID, wait time.Duration) (network.Stream, error) {
	if h.onlyRelayed(to) { // a direct connection needs no timeout here
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
		go h.dialDirect(to)
		go h.dialIfSameNAT(to)
	}
	return h.routed.NewStream(ctx, to, h.rawProtocols(to)...)
}

// rawProtocols returns the protocol IDs to offer for a raw (BitTorrent) stream, in order of preference.
func (h *Host) rawProtocols(to peer.ID) []protocol.ID {
	if h.allowsPlain(to) {
		return []protocol.ID{h.plainProto, h.btProto}
	}
	return []protocol.ID{h.btProto}
}

// dialDirect dials a relayed peer's own addresses, including LAN addresses, which hole punching skips.
func (h *Host) dialDirect(to peer.ID) {
	ctx, cancel := context.WithTimeout(network.WithForceDirectDial(context.Background(), "bt"), dialAddrTimeout)
	defer cancel()
	if err := h.base.Connect(ctx, peer.AddrInfo{ID: to}); err != nil {
		h.log.Debug("cannot reach a relayed peer directly", "peer", to, "err", oneLine(err))
	}
}

// directWait returns how much longer a stream should wait for a direct connection. The age of an existing relayed
// connection counts against the wait.
func (h *Host) directWait(to peer.ID) time.Duration {
	if !h.onlyRelayed(to) {
		return h.cfg.DirectPatience
	}
	wait := h.cfg.DirectPatience
	for _, c := range h.base.Network().ConnsToPeer(to) {
		wait = min(wait, h.cfg.DirectPatience-time.Since(c.Stat().Opened))
	}
	return wait
}

func (h *Host) onlyRelayed(to peer.ID) bool {
	return h.base.Network().Connectedness(to) == network.Limited
}

// A byteStream carries the data of a BitTorrent stream. It is a libp2p stream, or a wrapper that can switch to
// unencrypted TCP.
type byteStream interface {
	io.ReadWriter
	SetDeadline(time.Time) error
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// streamConn adapts a libp2p stream to net.Conn for BitTorrent. Close discards data in flight. Setting a deadline
// never fails, because anacrolix/torrent panics on such errors.
type streamConn struct {
	stream  network.Stream
	bytes   byteStream // carries the data: the libp2p stream, or a wrapper that can switch to unencrypted TCP
	plain   *plainTransport
	tracked *trackedConn
	count   *transportCounters
	budget  *relayBudget // limits relayed traffic; nil on a direct connection
	done    func()       // called when the stream closes; may be nil
	once    sync.Once
	closed  context.Context
	stop    context.CancelFunc
	dialed  bool
}

func (c *streamConn) Read(b []byte) (int, error) {
	if c.budget != nil {
		b = b[:min(len(b), relayBurst)]
	}
	n, err := c.bytes.Read(b)
	if n > 0 {
		c.tracked.touch()
		c.count.in.Add(uint64(n))
		if berr := c.waitBudget(n); berr != nil {
			return n, berr
		}
	}
	return n, c.explain(err)
}

func (c *streamConn) Write(b []byte) (int, error) {
	written := 0
	for {
		part := b
		if c.budget != nil {
			part = b[:min(len(b), relayBurst)]
			if err := c.waitBudget(len(part)); err != nil {
				return written, err
			}
		}
		n, err := c.bytes.Write(part)
		written += n
		c.count.out.Add(uint64(n))
		if b = b[n:]; err != nil || len(b) == 0 {
			return written, c.explain(err)
		}
	}
}

// SendFile writes head, then n bytes of f from offset off without copying. It writes nothing and returns
// errors.ErrUnsupported if the stream is still encrypted or the system has no sendfile.
func (c *streamConn) SendFile(head []byte, f *os.File, off, n int64) error {
	m, ok := c.bytes.(*switchingStream)
	if !ok {
		return errors.ErrUnsupported
	}
	sent, err := m.sendFile(head, f, off, n)
	c.count.out.Add(uint64(sent))
	return normalizeTimeout(err)
}

// Trust records that the peer sent valid data. A LAN peer may then send unencrypted.
func (c *streamConn) Trust() {
	if m, ok := c.bytes.(*switchingStream); ok {
		m.trust()
	}
}

// Doubt reports whether corrupt data just received was unencrypted, so that a third party could have altered it. If
// so, it resets the peer's streams that can drop encryption, and keeps new streams encrypted for plainCooldown.
func (c *streamConn) Doubt() bool {
	if m, ok := c.bytes.(*switchingStream); !ok || !m.hasSwitched() {
		return false
	}
	id := c.stream.Conn().RemotePeer()
	c.plain.suspect.add(id)
	go c.tracked.tracker.closeStreams(id, func(other *streamConn) bool { // can block if the peer does not read
		_, moves := other.bytes.(*switchingStream)
		return moves
	})
	return true
}

// waitBudget waits until n bytes may pass through a relay. It resets the stream if the budget is exhausted.
func (c *streamConn) waitBudget(n int) error {
	if c.budget == nil {
		return nil
	}
	if fits := c.budget.take(n); !fits {
		c.stream.ResetWithError(c.budget.resetCode())
		return c.budget.refusal()
	}
	if !c.budget.limitsRate(c.stream.Conn()) {
		return nil
	}
	return c.budget.limiter.WaitN(c.closed, n)
}

// explain converts the error of a read or write.
func (c *streamConn) explain(err error) error {
	if c.budget != nil {
		err = explainReset(err)
	}
	return normalizeTimeout(err)
}

// normalizeTimeout converts yamux and QUIC timeout errors to os.ErrDeadlineExceeded, as net.Conn requires.
func normalizeTimeout(err error) error {
	var t interface{ Timeout() bool }
	if errors.As(err, &t) && t.Timeout() {
		return os.ErrDeadlineExceeded
	}
	return err
}

func (c *streamConn) Close() error {
	c.once.Do(func() {
		c.stop()
		c.tracked.detach(c)
		if c.done != nil {
			c.done()
		}
	})
	err := c.stream.Reset()
	if m, ok := c.bytes.(*switchingStream); ok {
		err = errors.Join(err, m.closePlain())
	}
	return err
}

func (c *streamConn) LocalAddr() net.Addr  { return streamAddr(c.stream.Conn().LocalPeer()) }
func (c *streamConn) RemoteAddr() net.Addr { return streamAddr(c.stream.Conn().RemotePeer()) }

// SetDeadline and its variants ignore errors, because a closed stream fails in Read and Write anyway.
func (c *streamConn) SetDeadline(t time.Time) error      { c.bytes.SetDeadline(t); return nil }
func (c *streamConn) SetReadDeadline(t time.Time) error  { c.bytes.SetReadDeadline(t); return nil }
func (c *streamConn) SetWriteDeadline(t time.Time) error { c.bytes.SetWriteDeadline(t); return nil }

// streamAddr is a peer ID as a net.Addr.
type streamAddr peer.ID

func (streamAddr) Network() string  { return "libp2p" }
func (a streamAddr) String() string { return peer.ID(a).String() }
