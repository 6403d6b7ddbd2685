package p2p

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	ma "github.com/multiformats/go-multiaddr"
)

func multiaddrs(s string) (out []ma.Multiaddr) {
	for _, f := range strings.Fields(s) {
		out = append(out, ma.StringCast(f))
	}
	return out
}

func spaced(addrs []ma.Multiaddr) string {
	var out []string
	for _, a := range addrs {
		out = append(out, a.String())
	}
	return strings.Join(out, " ")
}

func TestAddressPolicy(t *testing.T) {
	t.Parallel()
	const (
		loop    = "/ip4/127.0.0.1/tcp/1"
		loop6   = "/ip6/::1/tcp/1"
		private = "/ip4/192.168.1.7/tcp/1"
		public  = "/ip4/8.8.8.8/tcp/1"
		name    = "/dns4/node.example.org/tcp/1"
		relayed = "/ip4/1.2.3.4/tcp/1/p2p/12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBDWez9kSCVe2Xo/p2p-circuit"
	)
	told := strings.Join([]string{loop, private, public, name}, " ")
	tests := map[string]struct {
		fixed               []string
		allow               bool
		own                 string
		announced, believed string
	}{
		"loopback only": {own: loop + " " + loop6, announced: loop + " " + loop6, believed: told},
		"private":       {own: loop + " " + private, announced: private, believed: told},
		"public": {
			own: strings.Join([]string{loop, private, public}, " "), announced: public, believed: public + " " + name,
		},
		"public, private allowed": {
			allow: true, own: strings.Join([]string{loop, private, public}, " "),
			announced: private + " " + public, believed: told,
		},
		"fixed":          {fixed: []string{name}, own: loop + " " + private, announced: name, believed: public + " " + name},
		"fixed, private": {fixed: []string{private}, own: loop, announced: private, believed: told},
		"at a relay":     {own: strings.Join([]string{loop, private, relayed}, " "), announced: private + " " + relayed, believed: told},
		"firewalled":     {own: public + " " + relayed, announced: public + " " + relayed, believed: public + " " + name},
		"nothing":        {own: "", announced: "", believed: told},
	}
	for label, tt := range tests {
		p := newAddrPolicy(Config{Announce: tt.fixed, AllowPrivate: tt.allow})
		if diff := cmp.Diff(tt.announced, spaced(p.announced(multiaddrs(tt.own)))); diff != "" {
			t.Errorf("%s: announced (-want +got):\n%s", label, diff)
		}
		if diff := cmp.Diff(tt.believed, spaced(p.filterRemote(multiaddrs(told)))); diff != "" {
			t.Errorf("%s: believed (-want +got):\n%s", label, diff)
		}
	}
}

func TestOnlyLoopback(t *testing.T) {
	t.Parallel()
	for list, want := range map[string]bool{
		"": false, "/ip4/127.0.0.1/tcp/0 /ip6/::1/udp/0/quic-v1": true, "/ip4/127.0.0.1/tcp/0 /ip4/0.0.0.0/tcp/0": false,
	} {
		if got := OnlyLoopback(strings.Fields(list)); got != want {
			t.Errorf("OnlyLoopback(%q) = %t", list, got)
		}
	}
}

func TestPeerTextIsHarmless(t *testing.T) {
	t.Parallel()
	if got := printable("a\x1b[31m\nb\u202ec\x7f", 64); got != "a[31mbc" {
		t.Errorf("printable = %q", got)
	}
	if got := printable(strings.Repeat("é x", 100), 7); got != " x x x " {
		t.Errorf("printable = %q", got)
	}
	err := fmt.Errorf("dialling: %w", oneLine(fmt.Errorf("all failed\n  * [a] %w\n  * [b] no", ErrBusy)))
	if err.Error() != "dialling: all failed; [a] peer is busy; [b] no" || !errors.Is(err, ErrBusy) {
		t.Errorf("oneLine = %q", err)
	}
	if oneLine(nil) != nil {
		t.Error("oneLine(nil) is an error")
	}
}

func TestHintsPreferReachableAddrs(t *testing.T) {
	t.Parallel()
	const (
		loop, bridge, quic = "/ip4/127.0.0.1/tcp/1 ", "/ip4/172.17.0.1/tcp/1 ", "/ip4/192.168.1.5/udp/1/quic-v1 "
		lan, vpn           = "/ip4/192.168.1.5/tcp/1 ", "/ip4/10.9.0.2/tcp/1 "
		public, public2    = "/ip4/8.8.8.8/tcp/1 ", "/ip4/9.9.9.9/tcp/1 "
	)
	for _, test := range []struct{ own, out, want string }{
		{loop + bridge + vpn + lan + quic, "192.168.1.5", lan + quic},
		{loop + bridge + vpn + lan + quic, "", vpn + lan + quic}, // no route
		{loop + bridge, "", bridge},
		{loop, "192.168.1.5", loop},
		{loop + bridge + lan + public + public2, "9.9.9.9", public2 + public},
		{loop + lan + public, "192.168.1.5", public},
		{"", "", ""},
	} {
		got := mostReachable(multiaddrs(test.own), net.ParseIP(test.out), func() []net.IP {
			if test.out != "" {
				t.Errorf("of %stowards %q: the bridges were listed needlessly", test.own, test.out)
			}
			return []net.IP{net.IPv4(172, 17, 0, 1)}
		})
		if !slices.EqualFunc(got, multiaddrs(test.want), ma.Multiaddr.Equal) {
			t.Errorf("of %stowards %q: %v, want %s", test.own, test.out, got, test.want)
		}
	}
	if got := filterAddrs(multiaddrs("/p2p-circuit "+testRelay+" "+lan), isDialable); !slices.EqualFunc(got, multiaddrs(testRelay+" "+lan), ma.Multiaddr.Equal) {
		t.Errorf("these are told to lead here: %v", got)
	}
}

// bestAddr picks a peer's most widely reachable address.
func TestBestAddr(t *testing.T) {
	t.Parallel()
	const bridge, lan, public = "/ip4/172.17.0.1/tcp/1 ", "/ip4/192.168.1.5/tcp/1 ", "/ip4/8.8.8.8/tcp/1 "
	for _, test := range []struct{ told, via, want string }{
		{bridge + lan + public + testRelay, "192.168.1.5", public},
		{bridge + lan + testRelay, "192.168.1.5", lan},
		{bridge + lan + testRelay, "", testRelay},
		{bridge + lan, "", ""}, // nobody knows where that is
	} {
		via, _ := netip.ParseAddr(test.via)
		got := bestAddr(multiaddrs(test.told), via, false)
		if want := append(multiaddrs(test.want), nil)[0]; want == nil && got != nil || want != nil && !want.Equal(got) {
			t.Errorf("%s by %q: %v, want %s", test.told, test.via, got, test.want)
		}
	}
}
