package p2p

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// fakeTopology is a machine with a LAN at 192.168.1.0/24, on which it has one peer.
type fakeTopology struct {
	connected                     string // the IP of one more peer
	offline, peerOffline, sameNAT bool
}

func (fakeTopology) isRouted(ip netip.Addr) bool {
	return netip.MustParsePrefix("192.168.1.0/24").Contains(ip)
}
func (f fakeTopology) isOnInternet() bool            { return !f.offline }
func (f fakeTopology) isPeerOnInternet(peer.ID) bool { return !f.peerOffline }
func (f fakeTopology) sharesPublicIP(peer.ID) bool   { return f.sameNAT }

func (f fakeTopology) connectedIPs() []netip.Addr {
	ip, _ := netip.ParseAddr(f.connected)
	return []netip.Addr{netip.MustParseAddr("192.168.1.9"), ip}
}

func TestDialGate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, addr string
		net        fakeTopology
		want       bool
	}{
		{"public", "/ip4/11.0.0.1", fakeTopology{}, true},
		{"loopback", "/ip4/127.0.0.1", fakeTopology{}, true},
		{"routed", "/ip4/192.168.1.2", fakeTopology{}, true},
		{"another home", "/ip4/192.168.2.2", fakeTopology{}, false},
		{"carrier-grade NAT", "/ip4/100.64.0.1", fakeTopology{}, false},
		{"link-local", "/ip4/169.254.1.1", fakeTopology{}, false},
		{"unique local", "/ip6/fd00::1", fakeTopology{}, false},
		{"mapped", "/ip6/::ffff:10.0.0.1", fakeTopology{}, false},
		{"same NAT", "/ip4/192.168.2.2", fakeTopology{sameNAT: true}, true},
		{"stranger without a relay", "/ip4/10.1.0.1", fakeTopology{peerOffline: true}, false},
		{"stranger right after the start", "/ip4/10.1.0.1", fakeTopology{offline: true}, false},
		{"no internet", "/ip4/10.1.0.1", fakeTopology{offline: true, peerOffline: true}, true},
		{"pod of this cluster", "/ip4/10.244.2.2", fakeTopology{connected: "10.244.1.2"}, true},
		{"pod of another cluster", "/ip4/10.42.2.2", fakeTopology{connected: "10.244.1.2"}, false},
		{"colleague without internet", "/ip4/10.1.0.1", fakeTopology{connected: "10.2.0.1", peerOffline: true}, true},
		{"another home, from an office", "/ip4/192.168.3.2", fakeTopology{connected: "192.168.2.2"}, false},
	} {
		if got := newDialGate(tt.net).allows("peer", ma.StringCast(tt.addr+"/tcp/4747")); got != tt.want {
			t.Errorf("%s: allowed = %t", tt.name, got)
		}
	}
}

func TestDialGateByIP(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		ip   string
		net  fakeTopology
		want bool
	}{
		{"11.0.0.1", fakeTopology{}, true},
		{"127.0.0.1", fakeTopology{}, true},
		{"::ffff:192.168.1.2", fakeTopology{}, true},
		{"192.168.2.2", fakeTopology{}, false},
		{"10.1.0.1", fakeTopology{offline: true}, false},
		{"10.244.2.2", fakeTopology{connected: "10.244.1.2"}, true},
	} {
		if got := newDialGate(tt.net).allowsIP(netip.MustParseAddr(tt.ip)); got != tt.want {
			t.Errorf("%s: allowed = %t", tt.ip, got)
		}
	}
}

func TestDialPermits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newDialGate(fakeTopology{})
		given, other := ma.StringCast("/ip4/10.0.0.1/tcp/1"), ma.StringCast("/ip4/10.0.0.2/tcp/1")
		named := peer.AddrInfo{ID: "named", Addrs: []ma.Multiaddr{ma.StringCast("/dns/seed.example/tcp/1")}}
		g.permit(peer.AddrInfo{ID: "peer", Addrs: []ma.Multiaddr{given}}, dialTimeout)
		g.permit(named, bootstrapPermit)
		g.permit(named, dialTimeout)
		if !g.allows("peer", given) || g.allows("peer", other) {
			t.Error("a permit must cover exactly the given IP")
		}
		time.Sleep(dialTimeout)
		if g.allows("peer", given) || !g.allows("named", other) {
			t.Error("only the bootstrap peer's permit must remain")
		}
	})
}

func TestPublicIPs(t *testing.T) {
	t.Parallel()
	p := newPublicIPs()
	for by, a := range map[peer.ID]string{
		"a":         "/ip4/11.0.0.1/tcp/1",
		"b":         "/ip4/11.0.0.1/tcp/2",
		"c":         "/ip6/2606:4700::1/tcp/1",
		"neighbour": "/ip4/10.0.0.1/tcp/1",
		"relayed":   "/ip4/11.0.0.2/tcp/1/p2p-circuit",
		"gone":      "/ip4/11.0.0.3/tcp/1",
	} {
		p.observe(by, ma.StringCast(a))
	}
	p.observe("silent", nil)
	p.forget("gone")
	res, err := p.handle(t.Context(), nil, nil)
	want := []netip.Addr{netip.MustParseAddr("11.0.0.1"), netip.MustParseAddr("2606:4700::1")}
	if got := parsePublicIPs(res); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func FuzzParsePublicIPs(f *testing.F) {
	f.Add(make([]byte, ipSize))
	f.Add(make([]byte, ipSize+1))
	f.Fuzz(func(t *testing.T, b []byte) {
		if ips := parsePublicIPs(b); len(ips) > maxPublicIPs || ips != nil && len(ips)*ipSize != len(b) {
			t.Errorf("%d IPs in %d bytes", len(ips), len(b))
		}
	})
}
