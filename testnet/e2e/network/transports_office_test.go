//go:build e2e

package network

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// office starts the nodes of a site: all have one address for others, that of their router.
func (l *roadLab) office(hub *roadNode) []*roadNode {
	l.t.Helper()
	place, err := l.Home(netns.Symmetric, netns.Link{Delay: 2 * time.Millisecond})
	if err != nil {
		l.t.Fatal(err)
	}
	nodes := make([]*roadNode, 40)
	if !testenv.Nightly() {
		nodes = nodes[:12]
	}
	for i := range nodes {
		nodes[i] = l.run(place, "--reach", "private", "--mdns=false", "--peer", "/ip4/0.0.0.0/tcp/0", "--peer", "/ip4/0.0.0.0/udp/0/quic-v1", "--bootstrap", hub.addr())
	}
	return nodes
}

// All nodes of a site join a hub at once, receive its gossip, and fetch from it and from a node that is only reachable
// through it.
func TestTransportsOffice(t *testing.T) {
	lab := newRoadLab(t)
	hub := lab.public(netns.Link{})
	outside := lab.home(netns.Symmetric, "--bootstrap", hub.addr())
	nodes := lab.office(hub)
	testnet.AwaitNil(t, "the hub to have all nodes of the site", func() error {
		peers, err := hub.Peers(t.Context())
		if err != nil {
			return err
		}
		at := map[string]bool{}
		for _, p := range peers {
			at[p.ID] = p.Connected
		}
		for i, n := range nodes {
			if !at[n.id()] {
				return fmt.Errorf("node %d is not connected", i+1)
			}
		}
		return nil
	})
	for i, from := range []*roadNode{hub, outside} {
		layout := testnet.Image{Seed: uint64(20 + i), Layers: []int64{300_000}}.Lay(t)
		pub := from.publish("app:1.0", layout)
		for i, n := range nodes {
			testnet.AwaitNil(t, fmt.Sprintf("node %d to hear of the release", i+1), func() error {
				log, err := n.Client.Log(t.Context(), api.LogRequest{Author: pub.Author})
				if err == nil && log.Size < 2 {
					err = fmt.Errorf("it has %d entries", log.Size)
				}
				return err
			})
			n.fetch(pub.Author+"/app:1.0", layout, nil)
		}
	}
}
