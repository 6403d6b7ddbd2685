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
	// listInterval is how often the loader asks the node which networks it has joined. It is shorter than the time
	// that "dockchain pin --load" waits for a loader to connect.
	listInterval = time.Second
	// brokenListInterval is how often the loader lists the node's networks while the node cannot open one of them. It
	// is long because each request makes the node try to open that network again.
	brokenListInterval = time.Minute
	// maxNetworks limits how many of a node's additional networks the loader serves. Each takes a goroutine, and a
	// compromised node could list any number. A real node has fewer.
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

// eachSecondary polls list for the networks that the node has joined. For each except the primary network, it calls
// run in a goroutine, with the network's name. It cancels a call when its network is no longer listed. It returns when
// ctx is done and all calls have ended.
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
