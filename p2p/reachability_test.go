package p2p

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

func TestReachability(t *testing.T) {
	t.Parallel()
	const (
		lan, self, self6 = "/ip4/10.0.0.2/tcp/1", " /ip4/11.0.1.1/tcp/1", "/ip6/2a00::1/tcp/1"
		a, besideA       = "/ip4/11.0.2.1/tcp/1", "/ip4/11.0.2.2/tcp/1"
		b, c, wrong      = "/ip4/11.0.3.1/tcp/1", "/ip4/11.0.4.1/tcp/1", " /ip4/11.0.9.1/tcp/1"
	)
	const unknown, private = network.ReachabilityUnknown, network.ReachabilityPrivate
	for name, tt := range map[string]struct {
		verdict   network.Reachability
		own       string
		calls     []string // the remote address, then the dialled one
		want      Reach
		announced string
	}{
		"no caller":         {unknown, self, nil, ReachAuto, self},
		"AutoNAT alone":     {network.ReachabilityPublic, self, nil, ReachPublic, self},
		"AutoNAT disagrees": {private, lan, []string{a + self}, ReachPrivate, lan},
		"public server":     {unknown, self, []string{a + wrong}, ReachPublic, self},
		"1:1 NAT":           {unknown, lan, []string{a + self}, ReachPublic, lan + self},
		"1:1 NAT, and IPv6": {unknown, self6, []string{a + self}, ReachPublic, self6 + self},
		"from the LAN":      {unknown, lan, []string{lan + self}, ReachAuto, lan},
		"from the same /24": {unknown, a, []string{besideA + " " + a}, ReachAuto, a},
		"private claim":     {unknown, lan, []string{a + " " + lan}, ReachAuto, lan},
		"a name as claim":   {unknown, lan, []string{a + " /dns4/a.example/tcp/1"}, ReachAuto, lan},
		"no claim":          {unknown, lan, []string{a}, ReachAuto, lan},
		"majority":          {unknown, lan, []string{a + wrong, b + self, c + self}, ReachPublic, lan + self},
		"one vote a subnet": {unknown, lan, []string{b + self, a + wrong, besideA + wrong}, ReachPublic, lan + self},
	} {
		p := newAddrPolicy(Config{})
		p.reach.setVerdict(tt.verdict)
		for _, call := range tt.calls {
			ends := append(multiaddrs(call), nil)
			p.reach.addCaller(peer.ID(call), ends[0], ends[1])
		}
		got := spaced(p.announced(multiaddrs(tt.own)))
		if p.reach.status() != tt.want || got != spaced(multiaddrs(tt.announced)) {
			t.Errorf("%s: reach %q at %s, want %q at %s", name, p.reach.status(), got, tt.want, tt.announced)
		}
		for _, call := range tt.calls {
			p.reach.forget(peer.ID(call))
		}
		if left := p.reach.missingAddr(nil); left != nil {
			t.Errorf("%s: %s outlives its callers", name, left)
		}
	}
}
