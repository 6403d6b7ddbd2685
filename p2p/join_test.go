package p2p

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// at is where a host listens, without its id.
func at(t *testing.T, h *Host, host string) string {
	t.Helper()
	port, err := h.base.Network().ListenAddresses()[0].ValueForProtocol(ma.P_TCP)
	if err != nil {
		t.Fatal(err)
	}
	return host + "/tcp/" + port
}

// A bootstrap address without a peer ID works, even after the peer's ID changes.
func TestJoinWithoutPeerID(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"/ip4/127.0.0.1", "/dns/localhost"} {
		first := openHost(t, nil)
		stop := run(t, first)
		where := at(t, first, host)
		h := startHost(t, func(c *Config) { c.Bootstrap = []string{where} })
		await(t, "a node to be joined at "+where, func() bool { return h.memberCount() == 1 })
		if !h.IsNamed(first.ID()) || h.IsNamed(h.ID()) {
			t.Errorf("who was found at %s is not named", where)
		}
		stop()
		listen := first.base.Network().ListenAddresses()[0].String()
		if err := first.Close(); err != nil {
			t.Fatal(err)
		}
		second := startHost(t, func(c *Config) { c.Listen = []string{listen} })
		await(t, "the next node there to be joined", func() bool { return h.IsNamed(second.ID()) && h.memberCount() == 1 })
	}
}

// Peers of other networks at a bootstrap address are dropped.
func TestJoinDropsOtherNetworks(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	foreign, other := stranger(t), startHost(t, func(c *Config) { c.Network = "other" })
	good := startHost(t, nil)
	h := openHost(t, func(c *Config) {
		c.Bootstrap = []string{
			fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", silent.Addr().(*net.TCPAddr).Port),
			"/ip4/127.0.0.1/tcp/1", // nobody
			foreign.Addrs()[0].String(), at(t, other, "/ip4/127.0.0.1"), at(t, good, "/ip4/127.0.0.1"),
		}
	})
	h.joinState.addrs = append(h.joinState.addrs, ma.StringCast(at(t, h, "/ip4/127.0.0.1")), ma.StringCast(at(t, h, "/dns/localhost")))
	run(t, h)
	await(t, "the good one to be joined", func() bool { return h.memberCount() == 1 })
	await(t, "the foreign ones to be left", func() bool {
		return h.base.Network().Connectedness(foreign.ID()) != network.Connected && h.base.Network().Connectedness(other.ID()) != network.Connected
	})
	if !h.IsNamed(good.ID()) || h.IsNamed(h.ID()) {
		t.Error("the wrong ones are named")
	}
}

func FuzzPlace(f *testing.F) {
	for _, s := range []string{"/dns/seed.example/tcp/4747", "/dnsaddr/seed.example", "/ip6/::1/tcp/1", "/ip4/127.0.0.1", "x:1"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if a, err := peeraddr.ParseWithoutID(s); err == nil && (strings.Contains(a.String(), "/p2p/") || len(a) < 1) {
			t.Errorf("%q is read as %s", s, a)
		}
	})
}
