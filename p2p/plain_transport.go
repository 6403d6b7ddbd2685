package p2p

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/p2p/lan"
)

// Raw streams on the local network move to TCP connections of their own, without a cipher:
// see "Plain streams" in the package comment. Here the two ends find each other.

const (
	plainMagic     = "dcpl"
	plainHelloSize = len(plainMagic) + len(plainToken{})
	// offerSize is that of an offer: a port, and both secrets.
	offerSize = 2 + 2*len(plainToken{})

	// plainDialTimeout bounds the call to a neighbour, and the wait for one.
	plainDialTimeout = 3 * time.Second
	// plainCooldown is how long a neighbour gets encrypted streams who could not be called,
	// as when a firewall lets in only what it knows, or whose bytes were wrong.
	plainCooldown = 10 * time.Minute
)

// errWrongPeer: somebody else was called.
var errWrongPeer = errors.New("the call was not answered by the peer")

// A plainToken is said once, by who was told it over the encrypted connection.
type plainToken [16]byte

// An plainOffer tells a neighbour how to call.
type plainOffer struct {
	port       uint16
	dialToken  plainToken // what the caller says first
	replyToken plainToken // what it hears then
}

func (o plainOffer) encode() []byte {
	b := make([]byte, 0, offerSize)
	b = binary.BigEndian.AppendUint16(b, o.port)
	b = append(b, o.dialToken[:]...)
	return append(b, o.replyToken[:]...)
}

// parseOffer reads offerSize bytes.
func parseOffer(b []byte) plainOffer {
	return plainOffer{binary.BigEndian.Uint16(b), plainToken(b[2:]), plainToken(b[2+len(plainToken{}):])}
}

// plainTransport is what a host needs for plain streams.
type plainTransport struct {
	off bool
	lan lan.Neighbours

	mu     sync.Mutex
	offers map[plainToken]chan net.Conn // that nobody took up yet

	unreachable cooldownSet // could not be called
	suspect     cooldownSet // their bytes may have been changed on the way
}

func newPlainTransport(off bool) *plainTransport {
	return &plainTransport{off: off, offers: map[plainToken]chan net.Conn{}}
}

// cooldownSet are the neighbours of whom something was true within plainCooldown.
type cooldownSet struct {
	mu    sync.Mutex
	until map[peer.ID]time.Time
}

func (l *cooldownSet) has(id peer.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.until[id])
}

func (l *cooldownSet) add(id peer.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.until == nil {
		l.until = map[peer.ID]time.Time{}
	}
	maps.DeleteFunc(l.until, func(_ peer.ID, until time.Time) bool { return now.After(until) })
	l.until[id] = now.Add(plainCooldown)
}

// isEligible says whether the other end of a connection is near enough.
func (p *plainTransport) isEligible(c network.Conn) bool {
	if p.off || c == nil || c.Stat().Limited || transportOf(c.RemoteMultiaddr()) != RoadTCP {
		return false
	}
	addr, _ := remoteIP(c.RemoteMultiaddr())
	return addr.IsLoopback() || p.lan.Has(addr)
}

// acceptOffer calls the peer that made an offer on a stream, and gives the stream the connection.
func (h *Host) acceptOffer(o plainOffer, m *switchingStream) {
	c, err := h.dialPlain(m.stream.Conn(), o)
	if err != nil {
		h.log.Debug("neighbour is reached by encrypted streams only", "peer", m.stream.Conn().RemotePeer(), "err", err)
		h.plain.unreachable.add(m.stream.Conn().RemotePeer())
		return
	}
	m.attach(c)
}

// dialPlain opens a connection without a cipher to the other end of an encrypted one.
func (h *Host) dialPlain(to network.Conn, o plainOffer) (net.Conn, error) {
	at, err := manet.ToNetAddr(to.RemoteMultiaddr())
	if err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(at.String())
	if err != nil {
		return nil, err
	}
	if to.Stat().Direction != network.DirOutbound {
		port = strconv.Itoa(int(o.port))
	}
	d := net.Dialer{KeepAliveConfig: keepAlive, Timeout: plainDialTimeout}
	c, err := d.Dial("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, err
	}
	tune(c)
	if err := plainHandshake(c, o); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// plainHandshake says what the offer asks for, and hears whether it is the peer that
// answers.
func plainHandshake(c net.Conn, o plainOffer) error {
	if err := c.SetDeadline(time.Now().Add(plainDialTimeout)); err != nil {
		return err
	}
	if _, err := c.Write(append([]byte(plainMagic), o.dialToken[:]...)); err != nil {
		return err
	}
	var heard plainToken
	if _, err := io.ReadFull(c, heard[:]); err != nil {
		return err
	}
	if heard != o.replyToken {
		return errWrongPeer
	}
	return c.SetDeadline(time.Time{})
}

// acceptSwitching takes a stream that a peer opened, and offers it a connection to move to.
func (h *Host) acceptSwitching(s network.Stream) {
	if h.streams.f.Load() == nil {
		s.Reset()
		return
	}
	m := newSwitchingStream(s)
	if port := h.portFor(s.Conn()); port != 0 && h.plain.isEligible(s.Conn()) && !h.plain.suspect.has(s.Conn().RemotePeer()) {
		o := plainOffer{port: port}
		_, _ = rand.Read(o.dialToken[:]) // never fails
		_, _ = rand.Read(o.replyToken[:])
		called := h.plain.expect(o)
		if _, err := s.Write(append([]byte{msgOffer}, o.encode()...)); err != nil {
			h.plain.withdraw(o, called)
			s.Reset()
			return
		}
		go h.plain.await(o, called, m)
	}
	h.dispatchStream(s, m)
}

// await gives a stream the connection of who takes up the offer.
func (p *plainTransport) await(o plainOffer, called <-chan net.Conn, m *switchingStream) {
	late := time.NewTimer(2 * plainDialTimeout)
	defer late.Stop()
	select {
	case c := <-called:
		if _, err := c.Write(o.replyToken[:]); err != nil || c.SetDeadline(time.Time{}) != nil {
			_ = c.Close()
			return
		}
		m.attach(c)
	case <-late.C:
		p.withdraw(o, called)
	}
}

// expect has who takes up an offer come out of a channel.
func (p *plainTransport) expect(o plainOffer) <-chan net.Conn {
	called := make(chan net.Conn, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.offers[o.dialToken] = called
	return called
}

func (p *plainTransport) withdraw(o plainOffer, called <-chan net.Conn) {
	p.mu.Lock()
	delete(p.offers, o.dialToken)
	p.mu.Unlock()
	select {
	case c := <-called: // taken up meanwhile
		_ = c.Close()
	default:
	}
}

// handleConn hands a connection that began as a call does to who waits for it. It has
// a deadline.
func (p *plainTransport) handleConn(c net.Conn) {
	var b [plainHelloSize]byte
	_, err := io.ReadFull(c, b[:])
	if err != nil || !bytes.HasPrefix(b[:], []byte(plainMagic)) {
		_ = c.Close()
		return
	}
	said := plainToken(b[len(plainMagic):])
	p.mu.Lock()
	defer p.mu.Unlock()
	called, ok := p.offers[said]
	if !ok {
		_ = c.Close()
		return
	}
	delete(p.offers, said)
	if begun, ok := c.(*peekedConn); ok {
		c = begun.Conn // what was read of it has been given
	}
	called <- c // has room for one
}

// portFor is where the peer at the other end of a connection can call, 0 for nowhere.
func (h *Host) portFor(c network.Conn) uint16 {
	here, _ := remoteIP(c.LocalMultiaddr())
	for _, a := range h.base.Network().ListenAddresses() {
		at, err := manet.ToNetAddr(a)
		if err != nil {
			continue
		}
		tcp, ok := at.(*net.TCPAddr)
		if !ok {
			continue
		}
		to := tcp.AddrPort()
		if ip := to.Addr().Unmap(); ip == here || ip.IsUnspecified() && covers(ip, here) {
			return to.Port()
		}
	}
	return 0
}

// covers says whether who listens on an unspecified address is reached at another.
func covers(unspecified, ip netip.Addr) bool { return unspecified.Is4() == ip.Is4() }

// allowsPlain says whether streams to a peer may move to plain connections.
func (h *Host) allowsPlain(to peer.ID) bool {
	return slices.ContainsFunc(h.base.Network().ConnsToPeer(to), h.plain.isEligible) && !h.plain.unreachable.has(to) && !h.plain.suspect.has(to)
}
