package listeners

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// Only a client's address decides whether it is served.
func TestRangeFilter(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	o := &RangeFilter{
		ranges: Ranges{netip.MustParsePrefix("10.9.9.0/24")}, log: slog.New(slog.NewTextHandler(&log, nil)),
		containers: func() Ranges { return Ranges{netip.MustParsePrefix("172.17.0.0/16")} },
		forwarders: func() []netip.Addr { return nil },
	}
	h := o.Guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	ask := func(from string, header ...string) int {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, net.Addr(&net.TCPAddr{
			IP:   net.IPv4(192, 168, 7, 1),
			Port: 5000,
		}))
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
			t.Errorf("a forwarded header admits the client: %d", got)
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

// Rootless podman forwards every client from the container's own address.
func TestRangeFilterBehindPodman(t *testing.T) {
	t.Parallel()
	own := netip.MustParseAddrPort("10.0.2.100:5000")
	for serve, want := range map[string]int{"192.168.7.0/24": 403, "private": 403, "10.0.2.100": 200, "0.0.0.0/0": 200} {
		ranges, err := ParseRanges([]string{serve}, true)
		if err != nil {
			t.Fatal(err)
		}
		f := &RangeFilter{
			ranges:     ranges,
			containers: func() Ranges { return nil },
			forwarders: func() []netip.Addr { return []netip.Addr{own.Addr()} },
			log:        slog.New(slog.DiscardHandler),
		}
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, net.TCPAddrFromAddrPort(own))
		req := httptest.NewRequestWithContext(ctx, "GET", "/v2/", http.NoBody)
		req.RemoteAddr = "10.0.2.100:40000"
		w := httptest.NewRecorder()
		f.Guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, req)
		if w.Code != want {
			t.Errorf("with --serve %s: %d %s, want %d", serve, w.Code, w.Body, want)
		}
	}
}
