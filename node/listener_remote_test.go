package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestServedRanges(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text    string
		has     []string
		not     []string
		refused string // a part of the reason
	}{
		{text: "10.0.0.0/8", has: []string{"10.0.0.0", "10.255.255.255", "::ffff:10.1.2.3"}, not: []string{"11.0.0.0", "9.255.255.255", "::1"}},
		{text: "10.9.9.7/24", has: []string{"10.9.9.1"}, not: []string{"10.9.8.1"}},
		{text: " 10.0.3.7 ", has: []string{"10.0.3.7"}, not: []string{"10.0.3.8"}},
		{text: "fd00::7", has: []string{"fd00::7"}, not: []string{"fd00::8"}},
		{text: "Private", has: []string{"10.1.2.3", "172.31.0.1", "192.168.7.7", "fd12::1", "fe80::1%eth0"}, not: []string{"172.32.0.1", "100.64.0.1", "8.8.8.8", "2001:db8::1"}},
		{text: "100.64.0.0/10", has: []string{"100.64.0.1"}},
		{text: "0.0.0.0/0", refused: "--serve-public"},
		{text: "::/0", refused: "--serve-public"},
		{text: "10.0.0.0/7", refused: "--serve-public"},
		{text: "203.0.113.9", refused: "--serve-public"},
		{text: "10.0.0.1-10.0.0.9", refused: "use a network such as 10.0.0.0/8, a single address"},
		{text: "10.0.0.*", refused: "not a range"},
		{text: "10.0.0.0/33", refused: "not a range"},
		{text: "office", refused: "not a range"},
		{text: "", refused: "not a range"},
	} {
		cfg := Loopback(t.TempDir())
		cfg.Serve = []string{tt.text}
		if err := cfg.Validate(); tt.refused != "" {
			if err == nil || !strings.Contains(err.Error(), tt.refused) {
				t.Errorf("%q: %v, want %q", tt.text, err, tt.refused)
			}
			continue
		} else if err != nil {
			t.Errorf("%q: %v", tt.text, err)
		}
		all, _ := cfg.servedRanges()
		for _, a := range tt.has {
			if !all.has(netip.MustParseAddr(a)) {
				t.Errorf("%q is without %s", tt.text, a)
			}
		}
		for _, a := range tt.not {
			if all.has(netip.MustParseAddr(a)) {
				t.Errorf("%q has %s", tt.text, a)
			}
		}
	}
	cfg := Loopback(t.TempDir())
	cfg.Serve, cfg.ServePublic = []string{"203.0.113.0/24"}, true
	if err := cfg.Validate(); err != nil {
		t.Errorf("with --serve-public: %v", err)
	}
	cfg.OnlyThisMachine = true
	if err := cfg.Validate(); err == nil {
		t.Error("only this machine, and others too")
	}
}

// A listener that users log in to with TLS keeps its address; the others are opened.
func TestServedAddresses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		addr   string
		hasTLS bool
		where  string
		keeps  bool
	}{
		{"127.0.0.1:5000", false, ":5000", false},
		{"localhost:5000", true, ":5000", false},
		{"10.9.9.1:5005", false, "10.9.9.1:5005", false},
		{"0.0.0.0:5000", false, "0.0.0.0:5000", false},
		{"0.0.0.0:5000", true, "", false},
		{"10.9.9.1:5000", true, ":5000", true},
		{"", false, "", false},
	} {
		if where, keeps := servedAddr(tt.addr, tt.hasTLS); where != tt.where || keeps != tt.keeps {
			t.Errorf("%s, TLS %v: %q %v", tt.addr, tt.hasTLS, where, keeps)
		}
	}
}

// Whom a client is taken for depends on its address alone.
func TestServedOnly(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	o := &rangeFilter{
		ranges: addrRanges{netip.MustParsePrefix("10.9.9.0/24")}, log: slog.New(slog.NewTextHandler(&log, nil)),
		containers: func() addrRanges { return addrRanges{netip.MustParsePrefix("172.17.0.0/16")} },
	}
	h := o.guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	ask := func(from string, header ...string) int {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, net.Addr(&net.TCPAddr{IP: net.IPv4(192, 168, 7, 1), Port: 5000}))
		req := httptest.NewRequestWithContext(ctx, "GET", "http://cache.example:5000/v2/", http.NoBody)
		req.RemoteAddr = from
		for i := 0; i < len(header); i += 2 {
			req.Header.Set(header[i], header[i+1])
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, req)
		return w.Code
	}
	for from, want := range map[string]int{
		"10.9.9.2:1": 200, "[::ffff:10.9.9.2]:1": 200, "172.17.0.5:1": 200, "192.168.7.1:1": 200, // the machine itself
		"10.9.8.2:1": 403, "192.168.7.2:1": 403, "[fd00::1]:1": 403, "": 403,
	} {
		if got := ask(from); got != want {
			t.Errorf("%s: %d, want %d", from, got, want)
		}
	}
	for range 3 {
		if got := ask("10.9.8.2:1", "X-Forwarded-For", "10.9.9.2", "Forwarded", "for=10.9.9.2", "X-Real-IP", "10.9.9.2"); got != 403 {
			t.Errorf("a forwarded header opens the door: %d", got)
		}
	}
	if n := strings.Count(log.String(), "from=10.9.8.2"); n != 1 {
		t.Errorf("an address is %d times in the log, want once:\n%s", n, &log)
	}
	for _, header := range []string{"Origin", "Sec-Fetch-Site", "Accept-Language"} {
		if got := ask("10.9.9.2:1", header, "http://cache.example:5000"); got != 403 {
			t.Errorf("a web page with %s gets %d", header, got)
		}
	}
}

// One listener has two kinds of clients, and its end is that of both.
func TestSorter(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := newListenerMux(l, "127.0.0.1:0", false)
	if s.local.Addr().String() != l.Addr().String() {
		t.Errorf("users are told %s of %s", s.local.Addr(), l.Addr())
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 3)
	says := func(word string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, word) })
	}
	go func() { ended <- s.run(ctx) }()
	go func() { ended <- api.Serve(ctx, s.local, says("user")) }()
	go func() { ended <- api.Serve(ctx, s.remote, says("other")) }()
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
