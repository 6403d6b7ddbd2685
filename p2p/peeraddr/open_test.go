package peeraddr

import (
	"strings"
	"testing"
)

func TestScopeOf(t *testing.T) {
	t.Parallel()
	const relay = "/tcp/4747/p2p/12D3KooWG8cGWkW8PRo7zRwp76c3gxpBV1B2Kw6iyRE6NEvGAeK7/p2p-circuit"
	for addrs, want := range map[string]Scope{
		"nonsense /ip4/127.0.0.1/tcp/1":               ThisMachine,
		"/ip4/127.0.0.1/tcp/1 /ip4/192.168.1.2/tcp/1": LocalNetwork,
		"/ip4/100.64.0.1/tcp/1":                       LocalNetwork,
		"/ip4/10.0.0.1" + relay:                       LocalNetwork,
		"/ip6/2a11::1/tcp/1 /ip4/10.0.0.1/tcp/1":      Doubtful,
		"/ip4/11.0.0.1/udp/1/quic-v1":                 Doubtful,
		"/ip4/10.0.0.1/tcp/1 /ip4/11.0.0.1/tcp/1":     Open,
		"/ip6/2a11::1" + relay:                        Open,
		"/dns/node.example/tcp/1":                     Open,
	} {
		if got := ScopeOf(strings.Fields(addrs)); got != want {
			t.Errorf("%s: got %d, want %d", addrs, got, want)
		}
	}
}
