package p2p

import (
	"io"
	"net"
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestRolesAndStreamsKeepConnections(t *testing.T) {
	t.Parallel()
	a, b, s := startHost(t, nil), startHost(t, nil), stranger(t)
	introduce(t, s, a)
	if a.hasRole(s.ID()) {
		t.Error("a stranger has a role")
	}
	if a.Favour(s.ID()); !a.hasRole(s.ID()) {
		t.Error("a site member has no role")
	}
	connect(t, a, b)
	await(t, "a role in the gossip mesh", func() bool { return a.hasRole(b.ID()) })
	busy := func() bool { return slices.ContainsFunc(a.base.Network().ConnsToPeer(b.ID()), a.isBusy) }
	await(t, "an idle connection", func() bool { return !busy() })
	b.HandleStream(func(_ peer.ID, c net.Conn) { io.Copy(io.Discard, c) })
	c, err := a.DialStream(t.Context(), b.ID())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if !busy() || !a.used.take()[b.ID()] {
		t.Error("a connection with a raw stream counts as idle")
	}
}

func TestReviewPeersRepairsTheDHT(t *testing.T) {
	t.Parallel()
	a, b := startHost(t, nil), startHost(t, nil)
	table := a.dht.RoutingTable()
	if _, err := table.TryAddPeer("no address", true, false); err != nil {
		t.Fatal(err)
	}
	a.base.Peerstore().AddAddrs(b.ID(), infoOf(b).Addrs, patience)
	await(t, "a lost peer to be dialled", func() bool {
		_, _ = table.TryAddPeer(b.ID(), true, false) // a failed dial may have evicted it
		a.reviewPeers(t.Context())
		return a.memberCount() == 1
	})
	table.RemovePeer(b.ID())
	await(t, "a table with only the connected peer", func() bool {
		a.repairTable()
		return slices.Equal(table.ListPeers(), []peer.ID{b.ID()})
	})
}
