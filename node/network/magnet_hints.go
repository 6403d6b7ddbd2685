package network

import (
	"context"
	"path/filepath"

	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/linkhints"
)

// peerHints returns this node's addresses for magnet links.
func (n *Network) peerHints() (libp2p, bittorrent []string) {
	libp2p = n.Host.Hints(linkhints.Max)
	if at := n.Host.Forwarded(); at.IsValid() {
		return libp2p, []string{at.String()}
	}
	return libp2p, linkhints.BitTorrent(n.swarm.Addr(), n.Host.Hints(4*linkhints.Max))
}

// saveHints keeps the magnet link addresses in links.json up to date until ctx is done.
func (n *Network) saveHints(ctx context.Context) {
	current := func() linkhints.Hints {
		h := linkhints.Hints{Trackers: linkhints.PublicTrackers(n.cfg.Trackers), WebSeeds: n.cfg.WebSeeds}
		h.Nodes, h.Clients = n.peerHints()
		return h
	}
	linkhints.KeepSaved(ctx, n.linksFile(), current, n.log)
}

// links returns the addresses for magnet links. Offline, they are those that the node had when it last ran.
func (n *Network) links() seed.Links {
	if n.online {
		return seed.Links{
			Peers:    n.peerHints,
			Trackers: linkhints.PublicTrackers(n.cfg.Trackers),
			WebSeeds: n.cfg.WebSeeds,
		}
	}
	last := linkhints.Load(n.linksFile())
	return seed.Links{
		Peers:    func() (libp2p, bittorrent []string) { return last.Nodes, last.Clients },
		Trackers: last.Trackers,
		WebSeeds: last.WebSeeds,
	}
}

func (n *Network) linksFile() string { return filepath.Join(n.cfg.Home, "links.json") }

// inviteAddresses returns this node's addresses for invitations. Offline, they are those that it had when it last ran.
func (n *Network) inviteAddresses() []string {
	if n.online {
		return n.Host.Hints(members.MaxAddresses)
	}
	return linkhints.Load(n.linksFile()).Nodes
}
