package swarm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/reach"
)

// Magnet links are untrusted. To prevent server-side request forgery, their web seeds and trackers must have public
// addresses, even after DNS resolution and redirects. Config.LocalLinks allows loopback and private addresses, but
// never link-local ones, where cloud metadata services are. Peer addresses (x.pe) are unrestricted, because only a
// BitTorrent handshake is sent to them.

// errAddrNotAllowed means that a URL from a magnet link leads to a forbidden address.
var errAddrNotAllowed = errors.New("links must not lead to addresses of this machine or of a private network")

// mayReach returns an error unless URLs from magnet links may lead to a.
func (c Config) mayReach(a netip.Addr) error {
	switch d := reach.Of(a); {
	case d == reach.Public:
		return nil
	case c.LocalLinks && d > reach.Link && !a.Unmap().IsUnspecified():
		return nil
	}
	return fmt.Errorf("%w: %s", errAddrNotAllowed, a.Unmap())
}

func (c Config) mayReachText(addr string) error {
	ap, err := netip.ParseAddrPort(addr)
	if err != nil {
		return err
	}
	return c.mayReach(ap.Addr())
}

// linkDial dials a host from a magnet link, checking the address after DNS resolution.
func (c Config) linkDial(ctx context.Context, network, addr string) (net.Conn, error) {
	d := net.Dialer{Timeout: handshakeTimeout, ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error {
		return c.mayReachText(address)
	}}
	return sockets.OrSystem(c.Sockets).Dial(ctx, d, network, addr)
}

// linkPacket opens a UDP socket that sends only to addresses allowed by mayReach.
func (c Config) linkPacket(network, addr string) (net.PacketConn, error) {
	pc, err := sockets.OrSystem(c.Sockets).ListenPacket(network, addr)
	if err != nil {
		return nil, err
	}
	return restrictedPacketConn{pc, c}, nil
}

type restrictedPacketConn struct {
	net.PacketConn
	c Config
}

func (f restrictedPacketConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if err := f.c.mayReachText(to.String()); err != nil {
		return 0, err
	}
	return f.PacketConn.WriteTo(b, to)
}

// A linkTransport is the HTTP transport for URLs from magnet links, and enforces mayReach. A configured proxy resolves
// names itself and applies its own rules.
type linkTransport struct {
	c               Config
	direct, proxied *http.Transport
}

func newLinkTransport(c Config, meter func(net.Conn) net.Conn) *linkTransport {
	transport := func(dial func(ctx context.Context, network, addr string) (net.Conn, error)) *http.Transport {
		return &http.Transport{
			DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
				conn, err := dial(ctx, network, addr)
				if err != nil {
					return nil, err
				}
				return meter(conn), nil
			},
			MaxIdleConnsPerHost: 2, IdleConnTimeout: 30 * time.Second, TLSHandshakeTimeout: handshakeTimeout,
			ResponseHeaderTimeout: c.Stall, MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
		}
	}
	dialProxy := sockets.DialFunc(c.Sockets, net.Dialer{Timeout: handshakeTimeout})
	t := &linkTransport{c: c, direct: transport(c.linkDial), proxied: transport(dialProxy)}
	t.proxied.Proxy = http.ProxyFromEnvironment
	return t
}

// RoundTrip implements http.RoundTripper.
func (t *linkTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if a, err := netip.ParseAddr(req.URL.Hostname()); err == nil {
		if err := t.c.mayReach(a); err != nil {
			return nil, err
		}
	}
	if isProxied(req.URL) {
		return t.proxied.RoundTrip(req)
	}
	return t.direct.RoundTrip(req)
}

func (t *linkTransport) close() {
	t.direct.CloseIdleConnections()
	t.proxied.CloseIdleConnections()
}

func isProxied(u *url.URL) bool {
	via, err := http.ProxyFromEnvironment(&http.Request{URL: u})
	return via != nil || err != nil
}

const maxRedirects = 5

// newLinkClient returns the HTTP client for URLs from magnet links. It refuses redirects that downgrade HTTPS or carry
// credentials.
func newLinkClient(t *linkTransport) *http.Client {
	return &http.Client{Transport: t, CheckRedirect: func(req *http.Request, via []*http.Request) error {
		switch {
		case len(via) > maxRedirects:
			return fmt.Errorf("more than %d redirects", maxRedirects)
		case req.URL.User != nil, req.URL.Scheme != "https" && (req.URL.Scheme != "http" || via[0].URL.Scheme != "http"):
			return fmt.Errorf("a redirect to %.200q is not followed", req.URL.Redacted())
		}
		return nil
	}}
}
