package node

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/multinet"
)

// syncBlocks merges the blocklist of a secondary network that is being opened with the lists of the open networks.
func (n *Node) syncBlocks() error {
	if n.primary == nil {
		return nil
	}
	stores := []multinet.BlockStore{n.services.Collector}
	for _, other := range n.primary.secondaries.opened() {
		stores = append(stores, other.services.Collector)
	}
	return multinet.SyncBlocks(context.Background(), stores)
}

// blocksAPI implements [httpapi.Blocks] across all networks. It resolves names in the network of node.
type blocksAPI struct{ node *Node }

func (b blocksAPI) Blocks(context.Context) ([]api.Block, error) {
	return withBlockList(b.node, func(l multinet.BlockList) ([]api.Block, error) { return l.Blocks(), nil })
}

func (b blocksAPI) Block(ctx context.Context, req api.BlockRequest) (api.Block, error) {
	return withBlockList(b.node, func(l multinet.BlockList) (api.Block, error) { return l.Block(ctx, req) })
}

func (b blocksAPI) Unblock(ctx context.Context, target string) (api.Block, error) {
	return withBlockList(b.node, func(l multinet.BlockList) (api.Block, error) { return l.Unblock(ctx, target) })
}

// withBlockList calls do with the blocklist of all networks. No network can be added or left during the call, so none
// misses a change.
func withBlockList[T any](n *Node, do func(multinet.BlockList) (T, error)) (none T, _ error) {
	f := n.first().secondaries
	f.changeMu.Lock()
	defer f.changeMu.Unlock()
	networks, err := f.networks(f.nodeLocked)
	if err != nil {
		return none, err
	}
	return do(multinet.BlockList{Networks: networks, Current: n.asNetwork()})
}
