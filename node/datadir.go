package node

import (
	"os"

	"github.com/dockchains/dockchain/node/internal/datadir"
	"github.com/dockchains/dockchain/node/internal/listeners"
	"github.com/dockchains/dockchain/p2p"
)

// announcesToMainline reports whether images are announced to the BitTorrent mainline DHT. They are if MainlineDHT is
// set. With MainlineByHome, they also are if the data directory has a file named "mainline" and the node listens on
// more than loopback.
func (c Config) announcesToMainline() bool {
	if c.MainlineDHT || !c.MainlineByHome {
		return c.MainlineDHT
	}
	_, err := os.Stat(datadir.MainlineFile(c.Home))
	return err == nil && c.Network == datadir.DefaultNetwork && !p2p.OnlyLoopback(c.Peer) &&
		c.BitTorrent != "" && !listeners.IsLoopback(c.BitTorrent)
}
