package p2p

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// The test calls the mDNS callback directly, because real multicast would leave loopback.
func TestNeighboursAreConnected(t *testing.T) {
	t.Parallel()
	a, b := openHost(t, nil), openHost(t, nil)
	one := &neighbours{host: a, ctx: t.Context(), slots: make(chan struct{}, 1)}
	other := &neighbours{host: b, ctx: t.Context(), slots: make(chan struct{}, 1)}
	at := []netip.Addr{netip.MustParseAddr("127.0.0.1")}
	if len(one.known()) > 0 {
		t.Error("somebody is known before anybody is found")
	}
	one.service().Found(a.mdnsText(a.ID(), at)) // itself
	one.service().Found(b.mdnsText(b.ID(), at))
	await(t, "a neighbour to be connected", func() bool { return len(a.Peers()) == 1 && a.Peers()[0].ID == b.ID() })
	if got := one.known(); !slices.Equal(got, []string{other.service().Instance}) {
		t.Errorf("%v need not answer", got)
	}
	if got := a.mdnsText(a.ID(), []netip.Addr{netip.MustParseAddr("192.168.1.7")}); len(got) > 0 {
		t.Errorf("a node that listens on the loopback tells %v elsewhere", got)
	}
	if got := mdnsName("public"); len(got) > len("_123456789012345._udp") || got == mdnsName("other") {
		t.Errorf("service name %q", got)
	}
}

func TestLargeLANIsNotDialledWhole(t *testing.T) {
	t.Parallel()
	n := &neighbours{host: openHost(t, func(c *Config) { c.LowWater, c.HighWater = 1, 2 })}
	for i, want := range []error{nil, nil, errEnoughNeighbours} {
		other := openHost(t, nil)
		if err := n.connect(t.Context(), peer.AddrInfo{ID: other.ID(), Addrs: other.base.Addrs()}); err != want {
			t.Errorf("neighbour %d: %v, want %v", i, err, want)
		}
	}
}

func TestMDNSAdvertisesInterfaceAddrs(t *testing.T) {
	t.Parallel()
	listen := multiaddrs("/ip4/0.0.0.0/udp/2/quic-v1 /ip4/0.0.0.0/tcp/1 /ip6/::/tcp/1 /ip4/10.0.0.1/tcp/3 /p2p-circuit ")
	for at, want := range map[string]string{
		"192.168.1.7": "/ip4/192.168.1.7/tcp/1 /ip4/192.168.1.7/udp/2/quic-v1 ",
		"10.0.0.1":    "/ip4/10.0.0.1/tcp/1 /ip4/10.0.0.1/tcp/3 /ip4/10.0.0.1/udp/2/quic-v1 ",
		"fd00::7":     "/ip6/fd00::7/tcp/1 ",
	} {
		if got := listeningAt(listen, []netip.Addr{netip.MustParseAddr(at)}); !slices.EqualFunc(got, multiaddrs(want), ma.Multiaddr.Equal) {
			t.Errorf("at %s: %v, want %s", at, got, want)
		}
	}
}

// TXT strings yield at most one peer, with a limited number of addresses.
func FuzzNeighbour(f *testing.F) {
	const id = "/p2p/12D3KooWGRUVHcL7eHLfMQiLgDGYAQyEoJcDEWuMx2dLpLGkxzTF"
	f.Add("dnsaddr=/ip4/192.168.1.7/tcp/4747"+id, "dnsaddr=/ip4/127.0.0.1/tcp/4747"+id)
	f.Add("x", "dnsaddr=/ip4/1.2.3.4")
	f.Fuzz(func(t *testing.T, a, b string) {
		info, ok := parseNeighbour(append(slices.Repeat([]string{a}, maxNeighbourAddrs), b))
		if ok && (info.ID == peer.ID("") || len(info.Addrs) == 0 || len(info.Addrs) > maxNeighbourAddrs) {
			t.Errorf("%q and %q lead to %v", a, b, info)
		}
	})
}
