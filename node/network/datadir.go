package network

import "github.com/dockchains/dockchain/node/upkeep/datadir"

// diskFault returns the reason if one of the node's disks does not allow creating files, and "" otherwise.
func (n *Network) diskFault() string {
	return n.disk.Fault(n.cfg.Home, n.cfg.DBDir(), n.Blobs.StagingDir())
}

// protectSecrets sets the mode of key files that other users can access to 0600, where possible, and logs the change.
func (n *Network) protectSecrets() {
	if closed := datadir.ProtectSecrets(n.cfg.Home); len(closed) > 0 {
		n.log.Info("other users had access to keys; their mode is now 0600", "files", closed)
	}
}

// warnOfExposedSecrets logs a warning about key files that other users can access. Commands that open the data
// directory offline skip the warning.
func (n *Network) warnOfExposedSecrets() {
	if exposed := datadir.ExposedSecrets(n.cfg.Home); len(exposed) > 0 && n.online {
		n.log.Warn("other users can read keys, and the node cannot change their mode; see dockchain doctor",
			"files", exposed)
	}
}
