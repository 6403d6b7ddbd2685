package loader

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// listInterval is how often the node is asked for its networks. It is shorter than the time for which a new pin
	// waits for a loader.
	listInterval = time.Second
	// brokenListInterval applies while a network cannot be opened, because each request makes the node try again.
	brokenListInterval = time.Minute
	// maxNetworks limits the goroutines that an untrusted node can cause. A real node has fewer networks.
	maxNetworks = 64
)

// RunAll calls [Run] for each of a node's networks, including those that it joins later, until ctx is done.
func RunAll(ctx context.Context, node *api.Client, cfg Config, log *slog.Logger) {
	var loaders sync.WaitGroup
	defer loaders.Wait()
	loaders.Go(func() { Run(ctx, node, cfg, log) })
	eachSecondary(ctx, node.Networks, func(ctx context.Context, name string) {
		Run(ctx, node.In(name), cfg, log.With("network", name))
	})
}

// eachSecondary calls run in a goroutine for each secondary network, and cancels it when list no longer has that
// network. It returns when ctx is done and all calls have ended.
func eachSecondary(
	ctx context.Context, list func(context.Context) ([]api.Network, error), run func(context.Context, string),
) {
	var calls sync.WaitGroup
	defer calls.Wait()
	running := map[string]context.CancelFunc{}
	for pause := time.Duration(0); retry.Sleep(ctx, pause); {
		pause = listInterval
		networks, err := list(ctx)
		if err != nil {
			continue // the loader of the primary network logs that the node is down
		}
		for name, stop := range running {
			if !slices.ContainsFunc(networks, func(n api.Network) bool { return n.Name == name }) {
				stop()
				delete(running, name)
			}
		}
		for _, n := range networks {
			if n.State == "broken" {
				pause = brokenListInterval
			} else if !n.First && running[n.Name] == nil && len(running) < maxNetworks {
				ctx, stop := context.WithCancel(ctx)
				running[n.Name] = stop
				calls.Go(func() { run(ctx, n.Name) })
			}
		}
	}
}
