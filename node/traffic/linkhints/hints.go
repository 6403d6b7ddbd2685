package linkhints

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/retry"
)

// Max limits the node addresses, and separately the BitTorrent addresses, in a magnet link, so that it stays short
// enough to paste.
const Max = 2

// Hints are the addresses that commands need while the node is stopped.
type Hints struct {
	Nodes    []string `json:"nodes,omitempty"` // multiaddrs of this node, for invitations
	Trackers []string `json:"trackers,omitempty"`
	WebSeeds []string `json:"web_seeds,omitempty"`
}

// Load returns the hints saved at path, or none if the file is missing or unreadable.
func Load(path string) (h Hints) {
	b, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(b, &h) != nil {
		return Hints{}
	}
	return h
}

// KeepSaved writes the result of current to path whenever it changes, until ctx is done.
func KeepSaved(ctx context.Context, path string, current func() Hints, log *slog.Logger) {
	const interval = time.Minute
	saved := Load(path)
	for {
		now := current()
		if !reflect.DeepEqual(now, saved) {
			b, err := json.Marshal(now)
			if err == nil {
				err = durable.Write(path, append(b, '\n'), 0o600)
			}
			if err != nil {
				log.Debug("cannot save the addresses for magnet links", "err", err)
			}
			saved = now
		}
		if !retry.Sleep(ctx, interval) {
			return
		}
	}
}

// BitTorrent returns the host:port addresses at which clients reach this node's BitTorrent listener, which is bound to
// listen. If that is a wildcard address, it takes the IP addresses from libp2p, the node's multiaddrs.
func BitTorrent(listen string, libp2p []string) []string {
	on, err := netip.ParseAddrPort(listen)
	if err != nil {
		return nil
	}
	if !on.Addr().IsUnspecified() {
		return []string{listen}
	}
	var hints []string
	for _, addr := range libp2p {
		parts := strings.Split(addr, "/") // "", "ip4", "192.0.2.1", "tcp", …
		if len(parts) < 3 || strings.Contains(addr, "/p2p-circuit") {
			continue
		}
		ip, err := netip.ParseAddr(parts[2])
		if err != nil || (on.Addr().Is4() && !ip.Is4()) {
			continue
		}
		if at := netip.AddrPortFrom(ip, on.Port()).String(); !slices.Contains(hints, at) && len(hints) < Max {
			hints = append(hints, at)
		}
	}
	return hints
}

// PublicTrackers returns the URLs that are safe to publish. A query or an unusual path may hold the user's passkey.
func PublicTrackers(urls []string) []string {
	var out []string
	for _, s := range urls {
		u, err := url.Parse(s)
		if err == nil && u.RawQuery == "" && (u.Path == "" || u.Path == "/" || u.Path == "/announce") {
			out = append(out, s)
		}
	}
	return out
}
