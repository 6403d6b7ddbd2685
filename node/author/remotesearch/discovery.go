package remotesearch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxAsked is the number of index nodes that get one query.
	maxAsked = 3
	// maxKnown is the number of index nodes that are remembered, so that a search need not wait for the DHT.
	maxKnown = 8
	// handicap delays the probe of a node with a bad reputation, so that it is asked only if there are too few others.
	handicap = 300 * time.Millisecond
	// discoverTimeout limits a background lookup, and discoverPause is the least time between two.
	discoverTimeout = 30 * time.Second
	discoverPause   = 10 * time.Second
)

// Run looks up index nodes in the background, because the DHT may take longer than a search can wait. It does so once
// when this node has left logs out, and after each search that no index node answered.
func (c *Client) Run(ctx context.Context) {
	for !c.deps.Quotas.LacksEntries() && ctx.Err() == nil {
		retry.Sleep(ctx, discoverPause)
	}
	for ctx.Err() == nil {
		lookup, cancel := context.WithTimeout(ctx, discoverTimeout)
		c.eachIndexNode(lookup, func(peer.ID) {})
		cancel()
		retry.Sleep(ctx, discoverPause)
		select {
		case <-c.unanswered:
		case <-ctx.Done():
		}
	}
}

// eachIndexNode calls f concurrently for the first maxAsked index nodes that answer a probe, and waits for the calls.
// Probes run in parallel, because the DHT lists nodes for two days after they have left.
func (c *Client) eachIndexNode(ctx context.Context, f func(peer.ID)) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var wg sync.WaitGroup
	defer wg.Wait()
	var running atomic.Int32
	tried := map[peer.ID]bool{}
	try := func(p peer.ID) {
		if tried[p] {
			return
		}
		tried[p] = true
		wg.Go(func() {
			if !c.probe(ctx, p) {
				return
			}
			n := running.Add(1)
			if n == maxAsked {
				stop()
			}
			if n <= maxAsked {
				f(p)
			}
		})
	}
	for p := range c.known.All() {
		try(p)
	}
	for info := range c.deps.Net.FindProviders(ctx, peers.FullIndexKey(), peers.MaxProviders) {
		try(info.ID)
	}
}

// probe reports whether p is a running index node, and remembers it if so.
func (c *Client) probe(ctx context.Context, p peer.ID) bool {
	if c.deps.Peers.PeerScore(p) < 0 {
		retry.Sleep(ctx, handicap)
	}
	if ctx.Err() != nil {
		return false
	}
	_, err := c.deps.Net.Request(ctx, p, opNewerHeads, peers.Encode(headsRequest{}))
	switch {
	case err == nil:
		c.known.Set(p, struct{}{})
	case ctx.Err() == nil:
		c.known.Delete(p)
	}
	return err == nil
}
