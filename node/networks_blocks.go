package node

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/private/multinet"
)

// syncBlocks merges the blocklist of a network that is being opened with the lists of the open networks.
func (n *Node) syncBlocks(opening *network.Network) error {
	stores := []multinet.BlockStore{opening.Collector}
	for _, other := range n.openNetworks() {
		stores = append(stores, other.Collector)
	}
	return multinet.SyncBlocks(context.Background(), stores)
}

// blocksAPI implements [httpapi.Blocks] across all networks. It resolves names in the network current.
type blocksAPI struct {
	node    *Node
	current *network.Network
}

func (b blocksAPI) Blocks(context.Context) ([]api.Block, error) {
	return withBlockList(b, func(l multinet.BlockList) ([]api.Block, error) { return l.Blocks(), nil })
}

func (b blocksAPI) Block(ctx context.Context, req api.BlockRequest) (api.Block, error) {
	return withBlockList(b, func(l multinet.BlockList) (api.Block, error) { return l.Block(ctx, req) })
}

func (b blocksAPI) Unblock(ctx context.Context, target string) (api.Block, error) {
	return withBlockList(b, func(l multinet.BlockList) (api.Block, error) { return l.Unblock(ctx, target) })
}

// withBlockList calls do with the blocklist of all networks. No network can be added or left during the call, so none
// misses a change.
func withBlockList[T any](b blocksAPI, do func(multinet.BlockList) (T, error)) (none T, _ error) {
	list := b.node.networks
	list.changeMu.Lock()
	defer list.changeMu.Unlock()
	networks, err := b.node.allNetworks(list.getLocked)
	if err != nil {
		return none, err
	}
	return do(multinet.BlockList{Networks: networks, Current: b.current.Multinet()})
}
