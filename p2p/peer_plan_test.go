package p2p

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	kbucket "github.com/libp2p/go-libp2p-kbucket"
	"github.com/libp2p/go-libp2p/core/peer"
)

func TestPlanPeers(t *testing.T) {
	for name, c := range map[string]struct {
		n          int
		each       peerState
		dial, drop int
	}{
		"few":     {idlePeers, peerState{inTable: true}, 0, 0},
		"many":    {60, peerState{inTable: true}, 0, 60 - idlePeers},
		"needed":  {60, peerState{needed: true}, 0, 0},
		"inbound": {60, peerState{link: linkInbound}, 0, 0},
		"lost":    {60, peerState{link: linkNone, inTable: true}, nearestPeers, 0},
	} {
		peers := slices.Repeat([]peerState{c.each}, c.n)
		for i := range peers {
			peers[i].id = peer.ID(fmt.Sprint(i))
		}
		if dial, drop := planPeers(peers); len(dial) != c.dial || len(drop) != c.drop {
			t.Errorf("%s: dials %d and drops %d, want %d and %d", name, len(dial), len(drop), c.dial, c.drop)
		}
	}
}

// A full mesh thins out and then stops changing. Every node keeps a peer in each bucket, so it can route to any other.
func TestPlanPeersConverges(t *testing.T) {
	const nodes, rounds = 150, 8
	var ids []peer.ID
	dialled := map[[2]peer.ID]bool{}
	random := rand.New(rand.NewPCG(1, 1))
	for i := range nodes {
		id := peer.ID(fmt.Sprint(i))
		for _, other := range ids {
			dialled[[][2]peer.ID{{id, other}, {other, id}}[random.IntN(2)]] = true
		}
		ids = append(ids, id)
	}
	view := func(self peer.ID) (peers []peerState) {
		key := kbucket.ConvertPeerID(self)
		for _, id := range kbucket.SortClosestPeers(ids, key)[1:] {
			p := peerState{id: id, link: linkNone, inTable: true, bucket: kbucket.CommonPrefixLen(key, kbucket.ConvertPeerID(id))}
			if dialled[[2]peer.ID{self, id}] {
				p.link = linkOutbound
			} else if dialled[[2]peer.ID{id, self}] {
				p.link = linkInbound
			}
			peers = append(peers, p)
		}
		return peers
	}
	for range rounds {
		for _, self := range ids {
			dial, drop := planPeers(view(self))
			for _, id := range dial {
				dialled[[2]peer.ID{self, id}] = true
			}
			for _, id := range drop {
				delete(dialled, [2]peer.ID{self, id})
			}
		}
	}
	if mean := 2 * len(dialled) / nodes; mean > idlePeers*5/4 {
		t.Errorf("%d connections for each node", mean)
	}
	for _, self := range ids {
		peers := view(self)
		if dial, drop := planPeers(peers); len(dial)+len(drop) > 0 {
			t.Errorf("%s still dials %d and drops %d", self, len(dial), len(drop))
		}
		for _, p := range peers {
			if !slices.ContainsFunc(peers, func(q peerState) bool { return q.bucket == p.bucket && q.link != linkNone }) {
				t.Fatalf("%s has no connection in bucket %d", self, p.bucket)
			}
		}
	}
}
