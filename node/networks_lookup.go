package node

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// first returns the node of the primary network, which may be n.
func (n *Node) first() *Node { return cmp.Or(n.primary, n) }

// localName returns the name of n's network on this machine.
func (n *Node) localName() string { return cmp.Or(n.prefix(), n.cfg.Network) }

func (n *Node) asNetwork() multinet.Network {
	s := n.services
	return multinet.Network{
		Name:    n.localName(),
		Private: n.private != nil,
		Blocks:  s.Collector,
		Index: multinet.LocalIndex{
			Me:        n.me.ID,
			Store:     n.store,
			Blobs:     n.blobs,
			Ledger:    n.ledger,
			Pushed:    s.Deps.Pushed,
			Signer:    s.Signer,
			Rater:     s.Rater,
			Collector: s.Collector,
			Talk:      s.Talk,
		},
	}
}

// networks returns all networks that the node has joined, primary first. It calls open to get the Node of each
// secondary network. Pass f.node, or f.nodeLocked while holding changeMu.
func (f *secondaries) networks(open func(name string) (*Node, error)) ([]multinet.Network, error) {
	all := []multinet.Network{f.primary.asNetwork()}
	names, err := datadir.SecondaryNames(f.primary.cfg.Home)
	for _, name := range names {
		if n, err := open(name); err != nil {
			all = append(all, multinet.Network{Name: name, Private: true, Err: err})
		} else {
			all = append(all, n.asNetwork())
		}
	}
	return all, err
}

// opened returns the nodes that are open now, primary first. It does not wait for changeMu.
func (f *secondaries) opened() []*Node {
	nodes := []*Node{f.primary}
	for _, name := range f.names() {
		if known := f.find(name); known != nil && known.node != nil {
			nodes = append(nodes, known.node)
		}
	}
	return nodes
}

// Locate implements [api.Locator].
func (all networksAPI) Locate(ctx context.Context, req api.LocateRequest) (api.Location, error) {
	networks, err := all.networks(all.node)
	if err != nil {
		return api.Location{}, err
	}
	return multinet.Locate(ctx, networks, req)
}
