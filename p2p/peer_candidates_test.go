package p2p

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestCandidates(t *testing.T) {
	t.Parallel()
	var known []string
	remember := func(ip string) peer.ID {
		id, err := peer.IDFromPrivateKey(testKey(t))
		if err != nil {
			t.Fatal(err)
		}
		known = append(known, "/ip4/"+ip+"/tcp/4747/p2p/"+id.String())
		return id
	}
	server, visitor, old, near := remember("11.0.0.1"), remember("11.0.0.2"), remember("11.0.0.3"), remember("127.0.0.1")
	h := openHost(t, func(c *Config) { // it does not run, and so dials nobody
		c.Known = func() []string { return known }
		c.Visitors = func() map[peer.ID]bool { return map[peer.ID]bool{server: false, visitor: true, near: false} }
	})
	if got := h.candidates(regularPeers)[old].maxBackoff; got != maxBackoff {
		t.Errorf("behind NAT, an earlier release's peer backs off for %v", got)
	}
	h = openHost(t, func(c *Config) {
		c.Known, c.Visitors, c.Announce = h.cfg.Known, h.cfg.Visitors, []string{"/ip4/11.0.0.9/tcp/4747"}
	})
	for which, want := range map[selection]map[peer.ID]time.Duration{
		allPeers:     {server: maxBackoff, old: maxUnclassifiedBackoff, near: maxBackoff, visitor: maxBackoff},
		regularPeers: {server: maxBackoff, old: maxUnclassifiedBackoff, near: maxBackoff},
		outsidePeers: {server: maxBackoff, old: maxUnclassifiedBackoff},
	} {
		got := h.candidates(which)
		if !maps.EqualFunc(got, want, func(c candidate, d time.Duration) bool { return c.maxBackoff == d }) {
			t.Errorf("selection %d: got %v, want %v", which, got, want)
		}
	}
}

func TestVisitorSchedule(t *testing.T) {
	t.Parallel()
	home, work := []netip.Addr{netip.MustParseAddr("10.0.0.1")}, []netip.Addr{netip.MustParseAddr("10.1.0.1")}
	synctest.Test(t, func(t *testing.T) {
		var v visitorSchedule
		for _, step := range []struct {
			name              string
			after             time.Duration
			ips               []netip.Addr
			unconnected, want string // a letter for each visitor
		}{
			{"start", 0, home, "ab", "ab"},
			{"a line is still down", time.Minute, nil, "ab", "ab"},
			{"b answers, and c has visited", 0, home, "ac", "a"},
			{"b has left", 0, home, "abc", "a"},
			{"a is gone", maxLineDelay, home, "abc", ""},
			{"moved", 0, work, "abc", "abc"},
		} {
			time.Sleep(step.after)
			all, got := map[peer.ID]candidate{}, ""
			for _, id := range step.unconnected {
				all[peer.ID(id)] = candidate{}
			}
			for _, id := range slices.Sorted(maps.Keys(v.due(step.ips, all, map[peer.ID]candidate{}))) {
				got += string(id)
			}
			if got != step.want {
				t.Errorf("%s: dials %q", step.name, got)
			}
		}
	})
}
