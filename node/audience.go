package node

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/storage/datadir"
)

// unchosenNetworkFile exists if an author has joined an open network only because of Config.EmptySetting. It is beside
// the author's keys, so that backups include it.
const unchosenNetworkFile = "author/network.unchosen"

// markUnchosenNetwork writes that file for a new author. A later invitation adds a secondary network, so commands would
// otherwise still publish in the open one.
func (n *Node) markUnchosenNetwork() error {
	if n.cfg.EmptySetting == "" || n.private != nil || n.primary != nil {
		return nil
	}
	return durable.Write(filepath.Join(n.cfg.Home, unchosenNetworkFile), nil, 0o600)
}

// isInvitedTooLate reports whether the node has a private network that would be its primary one, but for an empty
// setting at the first start. Naming the open network, or publishing an image there, chooses it.
func (n *Node) isInvitedTooLate() bool {
	if _, err := os.Stat(filepath.Join(n.cfg.Home, unchosenNetworkFile)); err != nil || n.isNetworkNamed {
		return false
	}
	private, _ := secondaryNames(n.cfg.Home) // openSecondaries reports the error
	return (n.cfg.Invitation != "" || len(private) > 0) && !n.hasPublished()
}

func (n *Node) hasPublished() bool {
	repos, err := n.ledger.Repos(n.me.ID, "", 1)
	return err == nil && len(repos) > 0
}

// checkPushAudience calls checkAudience for a registry push, which cannot specify an open network.
func (n *Node) checkPushAudience() error { return n.checkAudience(false) }

// checkAudience returns an error if publishing could expose an image that was meant for a private network. isNamed is
// true if the request specifies the network explicitly.
func (n *Node) checkAudience(isNamed bool) error {
	switch {
	case n.private != nil:
	case n.cfg.EmptySetting != "" && n.cfg.Network != datadir.DefaultNetwork: // it may be a private network's name
		if !n.hasPublished() {
			return fmt.Errorf("%w: %s was empty when the node started, so %s is an open network that anybody can join; "+
				"start it with a value in a new data directory, or remove the empty value",
				errdefs.ErrBadRequest, n.cfg.EmptySetting, n.cfg.Network)
		}
	case isNamed:
	case n.cfg.EmptySetting != "":
		return fmt.Errorf("%w: %s was empty when the node started, and anybody can join its network; "+
			"stop it, and start it with a value, or with --network %s",
			errdefs.ErrBadRequest, n.cfg.EmptySetting, n.cfg.Network)
	case n.isInvitedTooLate():
		return fmt.Errorf("%w: the data directory was created without its invitation, so its first network is %s, "+
			"which anybody can join; choose with publish --network NAME, or stop the node and start it with --network %[2]s",
			errdefs.ErrBadRequest, n.cfg.Network)
	}
	return nil
}
