package lan

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestDefaultRoutes(t *testing.T) {
	t.Parallel()
	// As a container of Docker with IPv6 has them, on a little-endian machine.
	const v4 = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
eth0	00000000	010011AC	0003	0	0	0	00000000	0	0	0
eth0	000011AC	00000000	0001	0	0	0	0000FFFF	0	0	0
`
	const v6 = `fd000000000000000000000000000000 40 00000000000000000000000000000000 00 00000000000000000000000000000000 00000100 00000001 00000000 00000001     eth0
00000000000000000000000000000000 00 00000000000000000000000000000000 00 fd000000000000000000000000000001 00000400 00000001 00000000 00000003     eth0
00000000000000000000000000000000 00 00000000000000000000000000000000 00 00000000000000000000000000000000 ffffffff 00000001 00000000 00200200       lo
`
	want := []route{{"eth0", netip.MustParseAddr("172.17.0.1")}, {"eth0", netip.MustParseAddr("fd00::1")}}
	if got := defaultRoutes(strings.NewReader(v4), strings.NewReader(v6)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := defaultRoutes(strings.NewReader("nonsense\n\x00 00000000"), strings.NewReader(strings.Repeat("0 ", 9))); got != nil {
		t.Errorf("got %v of nonsense", got)
	}
}

// A container's gateway is not a LAN peer, because all traffic to published ports appears to come from it.
func TestGatewayOfContainerIsNoNeighbour(t *testing.T) {
	t.Parallel()
	bridge := &net.IPNet{IP: net.IPv4(172, 17, 0, 2), Mask: net.CIDRMask(16, 32)}
	n := &Neighbours{
		Interfaces: func() ([]net.Addr, error) { return []net.Addr{bridge}, nil },
		Forwarders: func() []netip.Addr { return []netip.Addr{netip.MustParseAddr("172.17.0.1")} },
	}
	for addr, want := range map[string]bool{"172.17.0.1": false, "172.17.0.2": false, "172.17.0.3": true, "::ffff:172.17.0.1": false, "10.0.0.1": false} {
		if got := n.Has(netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s: %v, want %v", addr, got, want)
		}
	}
}
