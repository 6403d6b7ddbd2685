package network

import (
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// buildAccess loads the repositories that clients pull with their own logins.
func (n *Network) buildAccess() (err error) {
	n.Restricted, err = access.LoadRepositories(n.Store.Upstream(), pulled.IsCached)
	return err
}
