package meeting

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/net/ipv4"
)

const (
	// shortTTL is the TTL of a short knock. It must pass a home's router and a provider's NAT, but not reach the other
	// home. Paths across the internet rarely have fewer than six hops.
	shortTTL = 4
	// answerWindow is how long after a query the DHT node's packets are taken from the QUIC socket.
	answerWindow     = 10 * time.Second
	maxQueuedAnswers = 64
)

// A Socket is a QUIC listener's UDP socket that also carries knocks and DHT queries. quic-go's own way to share a socket
// cannot be used, because it takes a DHT packet's first byte for that of a QUIC packet.
type Socket struct {
	*net.UDPConn
	ip      *ipv4.PacketConn
	onKnock func(from netip.AddrPort)
	answers chan packet

	ttlMu sync.RWMutex // held for writing while the socket has the short TTL

	askedMu sync.Mutex
	asked   map[netip.AddrPort]time.Time // when each DHT node got its last query
}

type packet struct {
	data []byte
	from *net.UDPAddr
}

// NewSocket wraps an IPv4 socket. It calls onKnock, which must not block, for each knock that arrives.
func NewSocket(c *net.UDPConn, onKnock func(from netip.AddrPort)) *Socket {
	return &Socket{
		UDPConn: c, ip: ipv4.NewPacketConn(c), onKnock: onKnock,
		answers: make(chan packet, maxQueuedAnswers), asked: map[netip.AddrPort]time.Time{},
	}
}

// ReadBatch is how quic-go reads on most systems. It leaves knocks and DHT answers empty, and quic-go ignores those.
func (s *Socket) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	n, err := s.ip.ReadBatch(messages, flags)
	for i := range max(n, 0) {
		m := &messages[i]
		if isTaken := s.take(m.Buffers[0][:m.N], m.Addr); isTaken {
			m.N = 0
		}
	}
	return n, err
}

// ReadFrom is how quic-go reads on the other systems.
func (s *Socket) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := s.UDPConn.ReadFrom(b)
		if err != nil {
			return n, from, err
		}
		if isTaken := s.take(b[:n], from); !isTaken {
			return n, from, nil
		}
	}
}

// take handles b if it is a knock, or a bencoded dictionary from a DHT node that was just asked.
func (s *Socket) take(b []byte, from net.Addr) bool {
	isKnock := len(b) == 1 && b[0] == 0
	isDictionary := len(b) > 3 && b[0] == 'd' && b[2] == ':' && b[len(b)-1] == 'e'
	if !isKnock && !isDictionary {
		return false
	}
	udp, ok := from.(*net.UDPAddr)
	switch {
	case !ok:
		return false
	case isKnock:
		s.onKnock(addrPortOf(udp))
		return true
	case !s.wasAsked(addrPortOf(udp)):
		return false
	}
	select {
	case s.answers <- packet{bytes.Clone(b), udp}:
	default:
	}
	return true
}

func addrPortOf(a *net.UDPAddr) netip.AddrPort {
	return netip.AddrPortFrom(a.AddrPort().Addr().Unmap(), a.AddrPort().Port())
}

func (s *Socket) wasAsked(node netip.AddrPort) bool {
	s.askedMu.Lock()
	defer s.askedMu.Unlock()
	return time.Since(s.asked[node]) < answerWindow
}

func (s *Socket) noteQuery(node netip.AddrPort) {
	s.askedMu.Lock()
	defer s.askedMu.Unlock()
	for other, at := range s.asked {
		if time.Since(at) >= answerWindow {
			delete(s.asked, other)
		}
	}
	s.asked[node] = time.Now()
}

// WriteMsgUDP sends a packet with the usual TTL.
func (s *Socket) WriteMsgUDP(b, oob []byte, to *net.UDPAddr) (n, oobn int, err error) {
	s.ttlMu.RLock()
	defer s.ttlMu.RUnlock()
	return s.UDPConn.WriteMsgUDP(b, oob, to)
}

// WriteTo sends a packet with the usual TTL.
func (s *Socket) WriteTo(b []byte, to net.Addr) (int, error) {
	s.ttlMu.RLock()
	defer s.ttlMu.RUnlock()
	return s.UDPConn.WriteTo(b, to)
}

// Knock sends a knock.
func (s *Socket) Knock(to netip.AddrPort, isShort bool) error {
	if !isShort {
		_, err := s.WriteTo([]byte{0}, net.UDPAddrFromAddrPort(to))
		return err
	}
	s.ttlMu.Lock() // only Linux can set the TTL of a single packet
	defer s.ttlMu.Unlock()
	usual, err := s.ip.TTL()
	if err != nil {
		return err
	}
	if err := s.ip.SetTTL(shortTTL); err != nil {
		return err
	}
	_, err = s.WriteToUDPAddrPort([]byte{0}, to)
	return errors.Join(err, s.ip.SetTTL(usual))
}

// DHTConn returns a connection for one DHT client. Closing it leaves the socket open.
func (s *Socket) DHTConn() net.PacketConn { return &dhtConn{socket: s, closed: make(chan struct{})} }

type dhtConn struct {
	socket *Socket
	once   sync.Once
	closed chan struct{}
}

func (c *dhtConn) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-c.socket.answers:
		return copy(b, p.data), p.from, nil
	case <-c.closed:
		return 0, nil, net.ErrClosed
	}
}

func (c *dhtConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if udp, ok := to.(*net.UDPAddr); ok {
		c.socket.noteQuery(addrPortOf(udp))
	}
	return c.socket.WriteTo(b, to)
}

func (c *dhtConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return nil
}

func (c *dhtConn) LocalAddr() net.Addr              { return c.socket.LocalAddr() }
func (c *dhtConn) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (c *dhtConn) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (c *dhtConn) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }
