package node

import (
	"os"

	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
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

// diskFault returns the reason if one of the node's disks does not allow creating files, and "" otherwise.
func (n *Node) diskFault() string {
	return n.disk.Fault(n.cfg.Home, n.cfg.dbDir(), n.blobs.StagingDir())
}

// protectSecrets sets the mode of key files that other users can access to 0600, where possible, and logs the change.
func (n *Node) protectSecrets() {
	if closed := datadir.ProtectSecrets(n.cfg.Home); len(closed) > 0 {
		n.log.Info("other users had access to keys; their mode is now 0600", "files", closed)
	}
}

// warnOfExposedSecrets logs a warning about key files that other users can access. Commands that open the data
// directory offline skip the warning.
func (n *Node) warnOfExposedSecrets() {
	if exposed := datadir.ExposedSecrets(n.cfg.Home); len(exposed) > 0 && n.online {
		n.log.Warn("other users can read keys, and the node cannot change their mode; see dockchain doctor",
			"files", exposed)
	}
}
