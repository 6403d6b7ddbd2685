package p2p

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
)

func TestJoinMethod(t *testing.T) {
	t.Parallel()
	first := startHost(t, nil)
	for want, change := range map[Way]func(*Config){
		ByBootstrap: func(c *Config) { c.Bootstrap = []string{at(t, first, "/dns/localhost")} },
		ByKnown:     func(c *Config) { c.Known = first.Addrs },
	} {
		h := startHost(t, change)
		await(t, "the way in to be known", func() bool { return h.CameBy() != "" })
		if got := h.CameBy(); got != want {
			t.Errorf("came by %s, want %s", got, want)
		}
	}
	await(t, "the first to have been called", func() bool { return first.CameBy() == ByCall })

	alone, h := openHost(t, nil), startHost(t, nil)
	stop := run(t, alone)
	if err := h.dialMember(t.Context(), multiaddrOf(netip.MustParseAddrPort("127.0.0.1"+strings.Replace(at(t, alone, ""), "/tcp/", ":", 1))), ByBitTorrent); err != nil {
		t.Fatal(err)
	}
	await(t, "the way in to be known", func() bool { return h.CameBy() == ByBitTorrent })
	if h.IsNamed(alone.ID()) {
		t.Error("a stranger counts as named by the user")
	}
	stop()
	if err := alone.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "the node to be alone", func() bool { return h.CameBy() == "" })
	connect(t, h, startHost(t, nil))
	await(t, "the way in to be known", func() bool { return h.CameBy() == ByAddress })
}

// A node that listens only on loopback never calls Config.Find.
func TestLoopbackFindsNobody(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(c *Config) {
		c.Find = func(context.Context, Rendezvous, uint16, func(netip.AddrPort)) error {
			return fmt.Errorf("asked at %s", time.Now())
		}
	})
	if err := h.findMembers(t.Context()); err != nil {
		t.Errorf("it looks for members: %v", err)
	}
}

// Inbound peers are remembered while few peers are known, and do not displace known peers later.
func TestCallersAreRemembered(t *testing.T) {
	t.Parallel()
	for _, many := range []bool{false, true} {
		seen := make(chan []string, 2)
		var known []string
		if many {
			nobody := newGate(t)
			for range fewKnown {
				id, err := peer.IDFromPrivateKey(testKey(t))
				if err != nil {
					t.Fatal(err)
				}
				known = append(known, nobody.addr()+"/p2p/"+id.String())
			}
		}
		met := make(chan peer.ID, 1)
		h := openHost(t, func(c *Config) {
			c.Known = func() []string { return known }
			c.Seen = func(_ peer.ID, addrs []string) { seen <- addrs }
		})
		h.OnConnect(func(id peer.ID) { met <- id })
		run(t, h)
		caller := startHost(t, nil)
		connect(t, caller, h)
		receive(t, "the caller", met)
		if !many {
			if addrs := receive(t, "the caller to be remembered", seen); !slices.Contains(addrs, caller.Addrs()[0]) {
				t.Errorf("it remembers %v", addrs)
			}
			continue
		}
		await(t, "the caller to count", func() bool { return h.CameBy() == ByCall })
		connect(t, startHost(t, nil), h)
		receive(t, "the next caller", met) // peers are seen to one after the other
		if len(seen) > 0 {
			t.Errorf("knowing %d others, it remembers %v", len(known), <-seen)
		}
	}
}

// A member is remembered even if it lists its protocols only after connecting.
func TestLateMemberIsRemembered(t *testing.T) {
	t.Parallel()
	seen, met := make(chan peer.ID, 2), make(chan peer.ID, 2)
	h := openHost(t, func(c *Config) { c.Seen = func(id peer.ID, _ []string) { seen <- id } })
	h.OnConnect(func(id peer.ID) { met <- id })
	run(t, h)
	late := stranger(t)
	if err := late.Connect(t.Context(), infoOf(h)); err != nil {
		t.Fatal(err)
	}
	receive(t, "the stranger", met)
	late.SetStreamHandler(h.syncProto, func(s network.Stream) { s.Close() })
	if id := receive(t, "the member to be remembered", seen); id != late.ID() || h.CameBy() != ByCall {
		t.Errorf("it remembers %s, and came by %q", id, h.CameBy())
	}
	if len(met) > 0 {
		t.Error("it is told of twice")
	}
}

func TestMemberWithIncompleteProtocolList(t *testing.T) {
	t.Parallel()
	h, late := startHost(t, nil), stranger(t)
	late.SetStreamHandlerMatch("/unlisted", func(id protocol.ID) bool { return id == h.syncProto }, func(s network.Stream) { s.Close() })
	if err := late.Connect(t.Context(), infoOf(h)); err != nil {
		t.Fatal(err)
	}
	if err := h.dialMember(t.Context(), ma.StringCast("/p2p/"+late.ID().String()), ByBootstrap); err != nil {
		t.Error(err)
	}
}
