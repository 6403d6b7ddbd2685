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
		g.Go(func() error { n.clock.Run(ctx, n.timeOfPeers); return nil })
	}
	g.Go(func() error { return n.exchange.Run(ctx) })
	if n.host != nil {
		g.Go(func() error { return n.host.Run(ctx) })
		g.Go(func() error { return n.swarm.Run(ctx) })
		g.Go(func() error { return n.bandwidth.Run(ctx) })
		g.Go(func() error { return n.notify.Run(ctx) })
		g.Go(func() error { return n.runJournal(ctx) })
		g.Go(func() error { n.further.run(ctx); return nil })
	}
	if n.host != nil && n.members != nil {
		g.Go(func() error { n.members.Run(ctx); return nil })
	}
	if n.apiSocket != nil {
		g.Go(func() error { return api.Serve(ctx, n.apiSocket, api.GuardSocket(n.handler)) })
	}
	if n.forGroup != nil {
		g.Go(func() error { return api.Serve(ctx, n.forGroup, api.GuardSocket(n.handler)) })
	}
	if n.apiTCP != nil {
		g.Go(func() error { return api.Serve(ctx, n.apiTCP, n.apiDoor.API(n.handler, n.token)) })
	}
	if n.host != nil {
		g.Go(func() error { n.meetTrusted(ctx); return nil })
		g.Go(func() error { n.keepHints(ctx); return nil })
		g.Go(func() error { n.names.Run(ctx); return nil })
		g.Go(func() error { n.dater.Run(ctx); return nil })
		g.Go(func() error { n.sealer.Run(ctx); return nil })
		g.Go(func() error { n.talk.Run(ctx); return nil })
		g.Go(func() error { n.early.Run(ctx); return nil })
		g.Go(func() error { return n.registry.Run(ctx) })
	}
	if n.host != nil && !n.cfg.NoLoader {
		g.Go(func() error { n.load(ctx); return nil })
	}
	if n.front != nil {
		h := n.registryDoor.Clients(n.guests.OwnerFirst(n.withSearch(n.registry.Handler())))
		g.Go(func() error { return api.Serve(ctx, n.front, h) })
	}
	if n.mirror != nil {
		h := n.registryDoor.Clients(n.guests.OwnerFirst(n.registry.Mirror(mirrored)))
		g.Go(func() error { return api.Serve(ctx, n.mirror, h) })
	}
	if n.guests != nil {
		g.Go(func() error { n.guests.Run(ctx); return nil })
	}
	if n.metricsAlone != nil {
		g.Go(func() error { return api.Serve(ctx, n.metricsAlone.listener, n.metricsAlone.handler) })
	}
	n.serveOthers(ctx, g)
	if n.events != nil {
		g.Go(func() error { return api.Serve(ctx, n.events.listener, n.events.handler) })
	}
	return g.Wait()
}
