package node

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
)

// serve runs all parts and listeners, until one fails or ctx ends.
func (n *Node) serve(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return n.store.Run(ctx) })
	if n.clock != nil {
		g.Go(func() error { n.clock.Run(ctx, n.medianPeerTime); return nil })
	}
	g.Go(func() error { return n.exchange.Run(ctx) })
	if n.host != nil {
		g.Go(func() error { return n.host.Run(ctx) })
		g.Go(func() error { return n.swarm.Run(ctx) })
		g.Go(func() error { return n.bandwidth.Run(ctx) })
		g.Go(func() error { return n.notify.Run(ctx) })
		g.Go(func() error { return n.runJournal(ctx) })
		g.Go(func() error { n.secondaries.run(ctx); return nil })
	}
	if n.host != nil && n.members != nil {
		g.Go(func() error { n.members.Run(ctx); return nil })
	}
	if n.apiSocket != nil {
		g.Go(func() error { return api.Serve(ctx, n.apiSocket, api.GuardSocket(n.handler)) })
	}
	if n.groupSocket != nil {
		g.Go(func() error { return api.Serve(ctx, n.groupSocket, api.GuardSocket(n.handler)) })
	}
	if n.apiTCP != nil {
		g.Go(func() error { return api.Serve(ctx, n.apiTCP, n.apiGuard.API(n.handler, n.token)) })
	}
	if n.host != nil {
		g.Go(func() error { n.syncTrusted(ctx); return nil })
		g.Go(func() error { n.saveHints(ctx); return nil })
		g.Go(func() error { n.names.Run(ctx); return nil })
		g.Go(func() error { n.stamper.Run(ctx); return nil })
		g.Go(func() error { n.sealer.Run(ctx); return nil })
		g.Go(func() error { n.talk.Run(ctx); return nil })
		g.Go(func() error { n.lazyPull.Run(ctx); return nil })
		g.Go(func() error { return n.registry.Run(ctx) })
	}
	if n.host != nil && !n.cfg.NoLoader {
		g.Go(func() error { n.runLoader(ctx); return nil })
	}
	if n.registryListener != nil {
		h := n.registryGuard.Clients(n.guests.PrioritizeOwner(n.withSearch(n.registry.Handler())))
		g.Go(func() error { return api.Serve(ctx, n.registryListener, h) })
	}
	if n.mirrorListener != nil {
		h := n.registryGuard.Clients(n.guests.PrioritizeOwner(n.registry.Mirror(mirroredRegistry)))
		g.Go(func() error { return api.Serve(ctx, n.mirrorListener, h) })
	}
	if n.guests != nil {
		g.Go(func() error { n.guests.Run(ctx); return nil })
	}
	if n.metricsServer != nil {
		g.Go(func() error { return api.Serve(ctx, n.metricsServer.listener, n.metricsServer.handler) })
	}
	n.serveRemote(ctx, g)
	if n.events != nil {
		g.Go(func() error { return api.Serve(ctx, n.events.listener, n.events.handler) })
	}
	return g.Wait()
}
