package listeners

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"testing"

	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// A Mux separates local from remote clients, and closes both listeners when it stops.
func TestMux(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := NewMux(l, "127.0.0.1:0", false)
	if s.local.Addr().String() != l.Addr().String() {
		t.Errorf("users are told %s of %s", s.local.Addr(), l.Addr())
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 3)
	says := func(word string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, word) })
	}
	go func() { ended <- s.Run(ctx) }()
	go func() { ended <- httpapi.Serve(ctx, s.local, says("user")) }()
	go func() { ended <- httpapi.Serve(ctx, s.remote, says("other")) }()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	res, err := client.Get("http://" + l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if b, err := io.ReadAll(res.Body); string(b) != "user" || err != nil {
		t.Errorf("a client of loopback gets %q, %v", b, err)
	}
	_ = res.Body.Close()
	other := fakeConn{from: "10.9.9.2:1", at: "10.9.9.1:5000"}
	if s.listenerFor(other) != s.remote {
		t.Error("another machine is taken for this one")
	}
	s.own = netip.MustParseAddr("10.9.9.1")
	if s.listenerFor(other) != s.local {
		t.Error("the address that users log in to does not stay theirs")
	}
	cancel()
	for range 3 {
		if err := <-ended; err != nil && !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	}
}

type fakeConn struct {
	net.Conn
	from, at string
}

func (c fakeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
}

func (c fakeConn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.at)) }
