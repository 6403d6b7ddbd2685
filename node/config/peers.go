package config

import (
	"fmt"
	"os"

	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// DefaultBitTorrent is the default of Config.BitTorrent.
const DefaultBitTorrent = "0.0.0.0:4748"

// minPeers is the lowest peer limit at which a node still takes part in the DHT and in gossip.
const minPeers = 12

// FindsPeers reports whether the node finds peers and announces itself in the mainline DHT.
func (c Config) FindsPeers() bool { return c.FindPeers && !p2p.OnlyLoopback(c.Peer) }

// AnnouncesToMainline reports whether images are announced to the BitTorrent mainline DHT. They are if MainlineDHT is
// set. With MainlineByHome, they also are if the data directory has a file named "mainline" and the node listens on
// more than loopback.
func (c Config) AnnouncesToMainline() bool {
	if c.MainlineDHT || !c.MainlineByHome {
		return c.MainlineDHT
	}
	_, err := os.Stat(datadir.MainlineFile(c.Home))
	return err == nil && c.Network == datadir.DefaultNetwork && !p2p.OnlyLoopback(c.Peer) &&
		c.BitTorrent != "" && !listeners.IsLoopback(c.BitTorrent)
}

// Limits returns the rate limits at startup. UploadLimit applies if Bandwidth sets no upload limit.
func (c Config) Limits() swarmdefs.Limits {
	l := c.Bandwidth.Limits
	if l.Upload == 0 {
		l.Upload = c.UploadLimit
	}
	return l
}

func (c Config) validateBandwidth() error {
	b := c.Bandwidth
	b.Limits = c.Limits()
	if err := b.Validate(); err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	s := swarm.Config{
		Conns:           c.Budget.Connections,
		ConnsPerTorrent: c.Budget.ConnectionsPerTorrent,
		RequestMemory:   c.Budget.RequestMemory,
	}
	if err := s.Validate(); err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	if c.Budget.Peers < 0 || (c.Budget.Peers > 0 && c.Budget.Peers < minPeers) {
		return fmt.Errorf("limits: %d peers: use at least %d", c.Budget.Peers, minPeers)
	}
	return nil
}
