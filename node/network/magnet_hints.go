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

// saveHints keeps links.json up to date until ctx is done.
func (n *Network) saveHints(ctx context.Context) {
	current := func() linkhints.Hints {
		return linkhints.Hints{
			Nodes:    n.Host.Hints(linkhints.Max),
			Trackers: linkhints.PublicTrackers(n.cfg.Trackers),
			WebSeeds: n.cfg.WebSeeds,
		}
	}
	linkhints.KeepSaved(ctx, n.linksFile(), current, n.log)
}

// links returns the addresses for magnet links. They include this machine's only if the node keeps running: otherwise
// they would reveal where the user is, and lead to nothing.
func (n *Network) links() seed.Links {
	if !n.online {
		last := linkhints.Load(n.linksFile())
		return seed.Links{Trackers: last.Trackers, WebSeeds: last.WebSeeds}
	}
	links := seed.Links{Trackers: linkhints.PublicTrackers(n.cfg.Trackers), WebSeeds: n.cfg.WebSeeds}
	if !n.cfg.IsTemporary {
		links.Peers = n.peerHints
	}
	return links
}

func (n *Network) linksFile() string { return filepath.Join(n.cfg.Home, "links.json") }

// inviteAddresses returns this node's addresses for invitations. Offline, they are those that it had when it last ran.
func (n *Network) inviteAddresses() []string {
	if n.online {
		return n.Host.Hints(members.MaxAddresses)
	}
	return linkhints.Load(n.linksFile()).Nodes
}
