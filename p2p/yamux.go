package p2p

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2pyamux "github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-yamux/v5"
)

const (
	// clientKeepAlive is the silence after which the dialling end pings. It stays below the shortest common idle timeout
	// of NATs and load balancers, one minute. The other end waits longer, so it pings only if the dialler does not.
	clientKeepAlive = 50 * time.Second
	serverKeepAlive = 60 * time.Second
	// rttInterval is how often each end measures the round-trip time.
	rttInterval = 10 * time.Minute
)

// muxer is yamux with fewer pings, and with the window growth of yamux_window.go.
type muxer struct{}

// NewConn implements network.Multiplexer.
func (muxer) NewConn(nc net.Conn, isServer bool, scope network.PeerScope) (_ network.MuxedConn, err error) {
	t := *libp2pyamux.DefaultTransport
	t.KeepAliveInterval, t.MeasureRTTInterval = clientKeepAlive, rttInterval
	if isServer {
		t.KeepAliveInterval = serverKeepAlive
	}
	if windowKnown {
		t.MaxStreamWindowSize = t.InitialStreamWindowSize
	}
	c := &muxedConn{scope: scope}
	if c.MuxedConn, err = t.NewConn(meteredConn{nc, &c.received, &c.sent}, isServer, scope); err != nil {
		return nil, err
	}
	c.MuxedConn.As(&c.session)
	return c, nil
}

type muxedConn struct {
	network.MuxedConn
	session *yamux.Session
	scope   network.PeerScope // accounts for the memory of receive windows; may be nil

	received, sent atomic.Uint64 // bytes
}

// As implements network.MuxedConn.
func (c *muxedConn) As(target any) bool {
	if t, ok := target.(**muxedConn); ok {
		*t = c
		return true
	}
	return c.MuxedConn.As(target)
}

// CloseWithError implements network.MuxedConn. It drops the code, which no node reads. To send it, yamux would wait
// under a mutex until the peer has read the current frame.
func (c *muxedConn) CloseWithError(network.ConnErrorCode) error { return c.Close() }

// A meteredConn counts the bytes that are read and written.
type meteredConn struct {
	net.Conn
	received, sent *atomic.Uint64
}

func (c meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(uint64(n))
	return n, err
}

func (c meteredConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.sent.Add(uint64(n))
	return n, err
}
