package node

import (
	"context"
	"net/netip"

	"github.com/dockchains/dockchain/p2p"
)

// discoveryEnabled says whether this node looks for members in BitTorrent's DHT, and is found there.
func (n *Node) discoveryEnabled() bool { return n.cfg.FindPeers && !p2p.OnlyLoopback(n.cfg.Peer) }

// discoveryConfig is how the host does that; nil: not at all.
func (n *Node) discoveryConfig() p2p.FindFunc {
	if !n.discoveryEnabled() {
		return nil
	}
	return func(ctx context.Context, at p2p.Rendezvous, port uint16, heard func(netip.AddrPort)) error {
		return n.swarm.AskMainline(ctx, at, port, heard)
	}
}
