package p2p

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/internal/sockets"
)

// proxyDelay is the head start of a direct dial over one through a proxy.
const proxyDelay = 3 * time.Second

// A tunnel leads through a proxy to a peer's TCP port.
type tunnel struct {
	proxy  *url.URL
	target string // HOST:PORT
}

// tunnelTo returns the tunnel that the environment prescribes for a, if any.
func tunnelTo(a ma.Multiaddr) (_ tunnel, ok bool) {
	at, _ := peer.SplitAddr(a)
	if len(at) != 2 || at[1].Code() != ma.P_TCP {
		return tunnel{}, false
	}
	target := net.JoinHostPort(at[0].Value(), at[1].Value())
	for _, scheme := range []string{"https", "http"} {
		if via, _ := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: scheme, Host: target}}); via != nil {
			return tunnel{via, target}, true
		}
	}
	return tunnel{}, false
}

// tunnels gives each tunnel an address for libp2p to dial, because only the proxy may be able to resolve its target.
// The IP is reserved, so the peer counts as neither public nor in the LAN. The port numbers the tunnels from 1.
type tunnels struct {
	mu  sync.Mutex
	all []tunnel
}

const tunnelIP = "240.0.0.1"

func (ts *tunnels) add(t tunnel) (ma.Multiaddr, error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	i := slices.IndexFunc(ts.all, func(known tunnel) bool { return known.target == t.target })
	if i < 0 {
		i, ts.all = len(ts.all), append(ts.all, t)
	}
	return ma.NewMultiaddr(fmt.Sprintf("/ip4/%s/tcp/%d", tunnelIP, i+1))
}

// find returns the tunnel at address. ts may be nil.
func (ts *tunnels) find(address netip.AddrPort) (_ tunnel, ok bool) {
	if ts == nil || address.Addr().String() != tunnelIP {
		return tunnel{}, false
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if n := int(address.Port()); n >= 1 && n <= len(ts.all) {
		return ts.all[n-1], true
	}
	return tunnel{}, false
}

// open returns a connection through t whose remote address is as.
func (t tunnel) open(ctx context.Context, stack sockets.Stack, as netip.AddrPort) (net.Conn, error) {
	port, ok := map[string]string{"http": "80", "https": "443"}[t.proxy.Scheme]
	if !ok {
		return nil, errors.New("it is not an HTTP proxy")
	}
	socket, err := stack.Dial(ctx, net.Dialer{}, "tcp", net.JoinHostPort(t.proxy.Hostname(), cmp.Or(t.proxy.Port(), port)))
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	c := &tunnelConn{Conn: socket, remote: net.TCPAddrFromAddrPort(as)}
	if t.proxy.Scheme == "https" {
		c.Conn = tls.Client(socket, &tls.Config{ServerName: t.proxy.Hostname()})
	}
	c.r = bufio.NewReader(c.Conn)
	if err := t.connect(c); err != nil {
		_ = socket.Close()
		return nil, err
	}
	return c, nil
}

// connect sends the request of RFC 9110, section 9.3.6.
func (t tunnel) connect(c *tunnelConn) error {
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: t.target}, Host: t.target, Header: http.Header{}}
	if user := t.proxy.User; user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(c); err != nil {
		return err
	}
	res, err := http.ReadResponse(c.r, req) // its body is the tunnel
	if err == nil && res.StatusCode/100 != 2 {
		return &tunnelRefusal{t.target, res.StatusCode}
	}
	return err
}

type tunnelRefusal struct {
	target string
	status int
}

func (e *tunnelRefusal) Error() string {
	return fmt.Sprintf("it answers CONNECT %s with %d %s", e.target, e.status, http.StatusText(e.status))
}

type tunnelConn struct {
	net.Conn
	r      *bufio.Reader
	remote net.Addr
}

func (c *tunnelConn) Read(b []byte) (int, error) { return c.r.Read(b) }
func (c *tunnelConn) RemoteAddr() net.Addr       { return c.remote }

// libp2p logs an error for a connection without these two. yamux sends the keep-alives.
func (*tunnelConn) SetKeepAlive(bool) error                { return nil }
func (*tunnelConn) SetKeepAlivePeriod(time.Duration) error { return nil }
