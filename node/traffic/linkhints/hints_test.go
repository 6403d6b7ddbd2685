package linkhints

import (
	"slices"
	"testing"
)

// A magnet link has concrete addresses even if the node listens on a wildcard address.
func TestBitTorrentHints(t *testing.T) {
	t.Parallel()
	nodes := []string{
		"/ip4/192.0.2.1/tcp/4747/p2p/12D3", "/ip4/192.0.2.1/udp/4747/quic-v1/p2p/12D3", "/ip6/2001:db8::1/tcp/4747/p2p/12D3",
		"/dns4/hub.example/tcp/4747/p2p/12D3", "/ip4/192.0.2.9/tcp/4747/p2p/12D4/p2p-circuit/p2p/12D3", "/ip4/192.0.2.2/tcp/4747/p2p/12D3", "/ip4/192.0.2.3/tcp/4747/p2p/12D3",
	}
	for listen, want := range map[string][]string{
		"":               nil,
		"127.0.0.1:4748": {"127.0.0.1:4748"},
		"0.0.0.0:4748":   {"192.0.2.1:4748", "192.0.2.2:4748"},
		"[::]:4748":      {"192.0.2.1:4748", "[2001:db8::1]:4748"},
	} {
		if got := BitTorrent(listen, nodes); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", listen, got, want)
		}
	}
}
