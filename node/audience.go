package node

import (
	"fmt"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// audienceRefusal returns why this network takes images only from requests that name it, or nil.
func (n *Node) audienceRefusal() error {
	if n.cfg.EmptySetting == "" || n.private != nil {
		return nil
	}
	return fmt.Errorf("%w: %s was empty when the node started, and anybody can join its network; "+
		"start it with a value, or with --network %s", errdefs.ErrBadRequest, n.cfg.EmptySetting, n.cfg.Network)
}
