package swarm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// maxPerPeer limits the inbound streams of one dockchain peer. An IP address, which a whole site may share, may use
// half of all inbound connections.
const maxPerPeer = 64

// A connGate limits inbound connections and pending handshakes.
type connGate struct {
	limit       int // maximum number of inbound connections
	mu          sync.Mutex
	byPeer      map[string]int
	total       int
	handshaking int
}

func newConnGate(limit int) *connGate { return &connGate{limit: limit, byPeer: map[string]int{}} }

// acquire reserves a connection slot and a handshake slot for the peer who. It returns false if that peer already has
// limit connections, or if all slots of either kind are taken.
func (g *connGate) acquire(who string, limit int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.handshaking >= maxHandshakes || g.total >= g.limit || g.byPeer[who] >= limit {
		return false
	}
	g.handshaking++
	g.total++
	g.byPeer[who]++
	return true
}

// handshakeDone frees a handshake slot, whether or not the handshake succeeded.
func (g *connGate) handshakeDone() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.handshaking--
}

func (g *connGate) release(who string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.total--
	if g.byPeer[who]--; g.byPeer[who] <= 0 {
		delete(g.byPeer, who)
	}
}

// An inboundConn releases its connGate slot when it is closed.
type inboundConn struct {
	net.Conn
	release func()
	once    sync.Once
}

func (v *inboundConn) Close() error {
	v.once.Do(v.release)
	return v.Conn.Close()
}

// SendFile implements fileSender.
func (v *inboundConn) SendFile(head []byte, f *os.File, off, n int64) error {
	if next, ok := v.Conn.(fileSender); ok {
		return next.SendFile(head, f, off, n)
	}
	return errors.ErrUnsupported
}

// Accept handles a stream opened by a dockchain peer: it reads the preamble, loads the named torrent and serves it. It
// returns once the stream is handed over or closed, at the latest after the handshake timeout.
func (s *Swarm) Accept(from string, c net.Conn) {
	if !validPeer(from) || (s.paused.Load() && !s.cfg.BesideMeters) || !s.admit(from, maxPerPeer) {
		_ = c.Close()
		return
	}
	v := &inboundConn{Conn: c, release: func() { s.gate.release(from) }}
	if !s.cfg.BesideMeters {
		v.Conn = s.meterPeer(c, from)
	}
	magic, err := s.readStreamStart(v)
	if err == nil && string(magic[:]) == sideStreamMagic && s.cfg.Beside != nil {
		s.gate.handshakeDone()
		_ = v.SetDeadline(time.Time{})
		s.cfg.Beside(from, v)
		return
	}
	if s.paused.Load() {
		s.gate.handshakeDone()
		_ = v.Close()
		return
	}
	if s.cfg.BesideMeters {
		v.Conn = s.meterPeer(c, from)
	}
	greeted, err := s.handlePreamble(from, v, magic[:], err)
	s.gate.handshakeDone()
	if err != nil {
		_ = v.Close()
		s.log.Debug("refused stream", "peer", from, "err", err)
		return
	}
	s.listener.put(greeted)
}

// maxConnsPerIP is how many connections may come from one IP address.
func (s *Swarm) maxConnsPerIP() int { return max(s.gate.limit/2, maxPerPeer) }

// admit reserves a slot for an inbound connection from the peer who. It returns false if the swarm is full, or if that
// peer already has limit connections.
func (s *Swarm) admit(who string, limit int) bool {
	if !s.gate.acquire(who, limit) {
		s.refused.Add(1)
		return false
	}
	return true
}

var errUnknownTorrent = errors.New("unknown torrent")

// handlePreamble reads the header that names a stream's torrent, loads that torrent, and returns v wrapped for the
// torrent library. from is the peer's ID. magic and err are the result of reading the header's first bytes.
func (s *Swarm) handlePreamble(from string, v *inboundConn, magic []byte, err error) (net.Conn, error) {
	var ih metainfo.Infohash
	var reader bool
	if err != nil {
		err = fmt.Errorf("reading preamble: %w", eofIsUnexpected(err))
	} else {
		ih, reader, err = readPreamble(io.MultiReader(bytes.NewReader(magic), v))
	}
	if err != nil {
		s.reportPeer(v, from, swarmdefs.Event{Kind: failureKind(err)})
		return nil, err
	}
	if s.banned(ih, from) {
		return nil, errors.New("peer sent bad data")
	}
	if !s.loadFor(from, ih) {
		return nil, fmt.Errorf("%s: %w", ih, errUnknownTorrent)
	}
	w := s.newWireConn(v, peerAddr{ih, from})
	if reader {
		w.peerReadPos = 0
	}
	return w, nil
}

// loadFor is load for a peer that has connected to this node.
func (s *Swarm) loadFor(peer string, ih metainfo.Infohash) bool {
	if s.cfg.MayServe != nil && !s.cfg.MayServe(peer, ih) {
		return false
	}
	return s.load(ih)
}

// failureKind classifies a read error as Timeout or Garbage.
func failureKind(err error) swarmdefs.Kind {
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return swarmdefs.Timeout
	}
	return swarmdefs.Garbage
}

// guard wraps the input from a dockchain peer in a frameGuard that reports protocol violations and activity.
func (s *Swarm) guard(r io.Reader, c net.Conn, addr peerAddr) *frameGuard {
	return newFrameGuard(r, addr.ih,
		func(k swarmdefs.Kind) { s.reportPeer(c, addr.peer, swarmdefs.Event{Kind: k, Infohash: addr.ih}) },
		func() {
			if f := s.fetchOf(addr.ih); f != nil {
				f.peers.markActive(addr.peer)
			}
		})
}

// acceptTCP accepts connections from standard BitTorrent clients.
func (s *Swarm) acceptTCP(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { _ = s.tcp.Close() })()
	for {
		c, err := s.tcp.Accept()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accepting BitTorrent clients: %w", err)
		case err != nil:
			s.log.Warn("cannot accept a BitTorrent client", "err", err)
			select { // usually out of file descriptors
			case <-time.After(100 * time.Millisecond):
			case <-ctx.Done():
			}
			continue
		}
		go s.handleTCP(c)
	}
}

func (s *Swarm) handleTCP(c net.Conn) {
	who, _, err := net.SplitHostPort(c.RemoteAddr().String())
	if err != nil || s.paused.Load() || !s.admit(who, s.maxConnsPerIP()) {
		_ = c.Close()
		return
	}
	c = s.meter(c, false)
	v := &inboundConn{Conn: c, release: func() { s.gate.release(who) }}
	_ = v.SetDeadline(time.Now().Add(handshakeTimeout))
	var plain net.Conn = v
	ih, named, r, err := peekHandshake(v)
	if err == nil && !named {
		var asks bool
		if asks, r, _ = isAnnounce(r); asks { // a read error recurs in acceptObfuscated
			s.gate.handshakeDone()
			s.handleAnnounce(v, r)
			return
		}
		if plain, err = s.acceptObfuscated(v, r); err == nil {
			ih, named, r, err = peekHandshake(plain)
		}
	}
	s.gate.handshakeDone()
	if err != nil || !named || !s.loadFor("", ih) {
		_ = v.Close()
		return
	}
	s.listener.put(s.newClientConn(plain, r, c.RemoteAddr(), c.RemoteAddr().String()))
}
