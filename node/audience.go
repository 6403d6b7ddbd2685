package node

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// unchosenNetworkFile exists if a data directory has joined its open network only because a setting was empty.
const unchosenNetworkFile = "network.unchosen"

// markUnchosenNetwork writes that file into a data directory that has no network yet. A later invitation adds a
// secondary network, so commands would otherwise still publish in the open one.
func (n *Node) markUnchosenNetwork() error {
	_, err := os.Stat(filepath.Join(n.cfg.Home, "network"))
	if err == nil || n.cfg.EmptySetting == "" || n.private != nil || n.primary != nil {
		return nil
	}
	return durable.Write(filepath.Join(n.cfg.Home, unchosenNetworkFile), nil, 0o600)
}

// isInvitedTooLate reports whether cfg's invitation would have chosen the primary network, but for an empty setting at
// the first start.
func (c Config) isInvitedTooLate() bool {
	_, err := os.Stat(filepath.Join(c.Home, unchosenNetworkFile))
	return err == nil && c.Invitation != "" && c.Network == "" && c.CIKey == ""
}

// audienceRefusal returns why this network takes images only from requests that name it, or nil.
func (n *Node) audienceRefusal() error {
	switch {
	case n.private != nil:
	case n.cfg.EmptySetting != "":
		return fmt.Errorf("%w: %s was empty when the node started, and anybody can join its network; "+
			"start it with a value, or with --network %s", errdefs.ErrBadRequest, n.cfg.EmptySetting, n.cfg.Network)
	case n.isInvitedTooLate:
		return fmt.Errorf("%w: the node first started with an empty setting, so its first network is %s, "+
			"which anybody can join; name the network, as in --as NETWORK/me/app:1, or start it with --network %[2]s",
			errdefs.ErrBadRequest, n.cfg.Network)
	}
	return nil
}
