package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/news"
)

// newsCounts counts this network's alerts about updated and revoked images. On the primary network's node, it adds the
// revoked images from secondary networks that running containers still use, because dockchain doctor and Prometheus
// query only the primary.
func (n *Node) newsCounts(ctx context.Context) (*api.NewsCounts, error) {
	counts, err := n.services.News.Counts(ctx)
	if err != nil {
		return nil, err
	}
	for _, other := range n.secondaries.opened()[1:] {
		items, err := other.services.News.RevokedRunning(ctx)
		if err != nil {
			return nil, fmt.Errorf("checking the network %s: %w", other.prefix(), err)
		}
		for _, item := range items {
			if counts == nil {
				counts = &api.NewsCounts{Kinds: map[string]int{}}
			}
			counts.RevokedRunning = append(counts.RevokedRunning, news.InNetwork(item, other.prefix()))
		}
	}
	return counts, nil
}

// isStorageFull reports whether any network refuses images for lack of space.
func (n *Node) isStorageFull() bool {
	isFull := func(network *Node) bool { return network.services.Collector.IsFull() }
	return slices.ContainsFunc(n.secondaries.opened(), isFull) || n.diskFault() != ""
}
