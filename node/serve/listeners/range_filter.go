package listeners

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/p2p/lan"
)

// maxRefused limits how many distinct IP addresses of rejected registry clients are logged.
const maxRefused = 1000

// RangeFilter restricts registry access to clients in the configured IP ranges, on this machine, or in its containers.
type RangeFilter struct {
	ranges     Ranges
	containers func() Ranges
	forwarders func() []netip.Addr // this node's own addresses from which podman forwards any client
	log        *slog.Logger

	mu      sync.Mutex
	refused map[netip.Addr]bool
}

// NewRangeFilter returns a RangeFilter that admits clients whose IP address is in ranges.
func NewRangeFilter(stack sockets.Stack, ranges Ranges, log *slog.Logger) *RangeFilter {
	return &RangeFilter{
		ranges:     ranges,
		containers: sockets.SystemOnly(stack, containerNetworks),
		forwarders: sockets.SystemOnly(stack, lan.PodmanForwarders),
		log:        log,
	}
}

// Guard returns a handler that rejects web browsers and clients whose IP address is not allowed. It passes other
// requests to next.
func (f *RangeFilter) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is not served
		from := client.Addr().Unmap().WithZone("")
		if err := f.checkAddress(r, from); err != nil {
			f.logRefusal(from)
			httpapi.RefuseClient(w, err)
			return
		}
		if isBrowser(r) {
			httpapi.RefuseClient(w, fmt.Errorf("%w: this node does not serve browsers", api.ErrRefused))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isBrowser reports whether r may come from a web browser. Browsers must be rejected, or any web page could read a
// private network's images. It looks for a language header, which browsers always send and registry clients never do.
// Checking the Host header would not work, because clients may know this machine by any name.
func isBrowser(r *http.Request) bool {
	return slices.ContainsFunc([]string{"Origin", "Sec-Fetch-Site", "Accept-Language"}, func(name string) bool {
		return r.Header.Get(name) != ""
	})
}

// checkAddress returns an error unless the client of r, with the address from, is served.
func (f *RangeFilter) checkAddress(r *http.Request, from netip.Addr) error {
	at, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	isOwnAddress := ok && from.IsValid() && addrOf(at) == from
	isHidden := isOwnAddress && slices.Contains(f.forwarders(), from)
	switch {
	case isHidden && !f.ranges.acceptsAnyoneAs(from):
		return fmt.Errorf("%w: podman hides the addresses of this node's clients; its owner can run it with "+
			"--network host, or serve everybody who reaches its port with --serve %s", api.ErrRefused, from)
	case isOwnAddress, f.ranges.has(from), f.containers().has(from):
		return nil
	}
	return fmt.Errorf("%w: this node does not serve %s; its owner can add that "+
		"to the setting serve (--serve %[2]s), and run dockchain restart", api.ErrRefused, from)
}

// logRefusal logs that a client was rejected, at most once per IP address.
func (f *RangeFilter) logRefusal(from netip.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.refused[from] || len(f.refused) > maxRefused {
		return
	}
	if f.refused == nil {
		f.refused = map[netip.Addr]bool{}
	}
	if f.refused[from] = true; len(f.refused) > maxRefused {
		f.log.Warn("refused too many addresses outside of --serve to log more", "count", maxRefused)
		return
	}
	f.log.Warn("refused a client outside of --serve", "from", from)
}
