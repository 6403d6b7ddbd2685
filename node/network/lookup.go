package network

import (
	"context"

	"github.com/dockchains/dockchain/node/private/multinet"
)

// Multinet returns the network as the lookups and blocks across networks see it.
func (n *Network) Multinet() multinet.Network {
	return multinet.Network{
		Name:    n.LocalName(),
		Private: n.private != nil,
		Blocks:  n.Collector,
		Index: multinet.LocalIndex{
			Me:        n.Me.ID,
			Store:     n.Store,
			Blobs:     n.Blobs,
			Ledger:    n.Ledger,
			Pushed:    n.pushed,
			Signer:    n.Signer,
			Rater:     n.Rater,
			Collector: n.Collector,
			Talk:      n.Talk,
		},
	}
}

// namesPrivate reports whether a search term may refer to a private network other than n.
func (n *Network) namesPrivate(ctx context.Context, terms []string) bool {
	networks, err := n.process.AllNetworks()
	return err != nil || multinet.NamesPrivate(ctx, networks, n.LocalName(), terms)
}
