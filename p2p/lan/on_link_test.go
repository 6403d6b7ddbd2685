package lan

import (
	"net"
	"net/netip"
	"testing"
)

func TestOnLink(t *testing.T) {
	t.Parallel()
	n := Neighbours{Interfaces: func() ([]net.Addr, error) {
		return []net.Addr{
			&net.IPNet{IP: net.IP{11, 0, 0, 2}, Mask: net.CIDRMask(24, 32)},
			&net.IPNet{IP: net.ParseIP("2a11::2"), Mask: net.CIDRMask(128, 128)},
		}, nil
	}}
	for ip, want := range map[string]bool{"11.0.0.3": true, "11.0.1.3": false, "2a11::3": true, "2a11:1::3": false} {
		if got := n.OnLink(netip.MustParseAddr(ip)); got != want {
			t.Errorf("%s: %t", ip, got)
		}
	}
}
