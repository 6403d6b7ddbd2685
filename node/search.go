package node

import (
	"context"

	"github.com/dockchains/dockchain/node/private/multinet"
)

// namesPrivate reports whether a search term may refer to a private network other than n's.
func (n *Node) namesPrivate(ctx context.Context, terms []string) bool {
	all := n.first().secondaries
	networks, err := all.networks(all.node)
	return err != nil || multinet.NamesPrivate(ctx, networks, n.localName(), terms)
}
