package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/store/damage"
)

// ErrRestart means that [Node.Run] has ended because the node must be closed and opened again. It has found damage in
// its database, or has given up a peer ID that it shared with a clone.
var ErrRestart = errors.New("the node must restart")

// Run serves until ctx ends or an essential component fails. It returns nil if the node is stopped through its API.
// After [ErrRestart], close the node and open it again.
func (n *Node) Run(ctx context.Context) error {
	serving, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(n.stopped, end)()
	tasks := slices.Concat(n.httpTasks(), n.remoteTasks())
	if n.online {
		tasks = append(tasks, network.Loop(n.networks.run))
	}
	err := n.runNetwork(serving, n.primary, tasks...)
	if n.stopped.Err() != nil && ctx.Err() == nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// runNetwork runs one network with its loader, and the given tasks.
func (n *Node) runNetwork(ctx context.Context, of *network.Network, tasks ...network.Task) error {
	if n.online && !n.cfg.NoLoader {
		tasks = append(tasks, network.Loop(func(ctx context.Context) { n.runLoader(ctx, of) }))
	}
	err := of.Run(ctx, tasks...)
	if damage.In(err) != nil || errors.Is(err, network.ErrNewPeerID) {
		return fmt.Errorf("%w: %w", ErrRestart, err)
	}
	return err
}

// httpTasks lists one server for each listener that is open.
func (n *Node) httpTasks() (tasks []network.Task) {
	serve := func(l net.Listener, h http.Handler) { tasks = append(tasks, serveHTTP(l, h)) }
	if n.apiSocket != nil {
		serve(n.apiSocket, httpapi.GuardSocket(withProfiles(n.handler)))
	}
	if n.groupSocket != nil {
		serve(n.groupSocket, httpapi.GuardSocket(n.handler))
	}
	if n.apiTCP != nil {
		serve(n.apiTCP, n.apiGuard.API(n.handler, n.token))
	}
	if n.registryListener != nil {
		h := n.byAccount(n.withSearch(n.primary.Registry.Handler()), "")
		tasks = append(tasks, n.serveClients(n.registryListener, n.withPod(h)))
	}
	if n.mirrorListener != nil {
		h := n.byAccount(n.primary.Registry.Mirror(mirroredRegistry), mirroredRegistry)
		tasks = append(tasks, n.serveClients(n.mirrorListener, h))
	}
	if n.pushListener != nil {
		serve(n.pushListener, n.primary.Registry.PushRedirects())
	}
	if n.metricsListener != nil {
		// Metrics name registries, endpoints, authors and peers, but no images, clients or keys, so they need no login.
		serve(n.metricsListener, listeners.OnlyMetrics(n.primary.Metrics()))
	}
	if n.eventsListener != nil {
		serve(n.eventsListener, n.events)
	}
	return tasks
}

// serveClients returns the task that serves h to the clients of the registry or the mirror.
func (n *Node) serveClients(l net.Listener, h http.Handler) network.Task {
	h = n.registryGuard.Clients(n.primary.Guests.PrioritizeOwner(n.primary.Upstream.RejectLoops(n.confineLogins(h))))
	if n.accounts == nil {
		return serveHTTP(l, h)
	}
	return func(ctx context.Context) error { return httpapi.ServeConns(ctx, l, h, n.accounts.ConnContext) }
}

func serveHTTP(l net.Listener, h http.Handler) network.Task {
	return func(ctx context.Context) error { return httpapi.Serve(ctx, l, h) }
}
