package netns

import (
	"context"
	"net"
)

// Listen opens a TCP listener in p's network namespace.
func (p *Place) Listen(address string) (l net.Listener, err error) {
	err = within(p.inner, func() error {
		l, err = net.Listen("tcp", address)
		return err
	})
	return l, err
}

// DialContext dials an IP address and port from p's network namespace.
func (p *Place) DialContext(ctx context.Context, network, address string) (c net.Conn, err error) {
	err = within(p.inner, func() error {
		c, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return c, err
}

// Do calls f in p's network namespace. Sockets that f opens on the calling goroutine stay there.
func (p *Place) Do(f func() error) error { return within(p.inner, f) }
