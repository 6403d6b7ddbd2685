package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/store/damage"
)

// Run serves until ctx ends or an essential component fails. It returns nil if the node is stopped through its API.
// After [ErrRestart], close the node and open it again.
func (n *Node) Run(ctx context.Context) error {
	serving, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(n.stopSignal, end)()
	err := n.services.Run(serving, slices.Concat(n.tasks(), n.httpTasks(), n.remoteTasks())...)
	if n.stopSignal.Err() != nil && ctx.Err() == nil && errors.Is(err, context.Canceled) {
		return nil
	}
	if damage.In(err) != nil {
		return fmt.Errorf("%w: %w", ErrRestart, err)
	}
	return err
}

// tasks lists the goroutines of the stores, the network and the journal.
func (n *Node) tasks() []services.Task {
	loop := services.Loop
	tasks := []services.Task{n.store.Run}
	if n.clock != nil {
		tasks = append(tasks, loop(func(ctx context.Context) { n.clock.Run(ctx, n.medianPeerTime) }))
	}
	if !n.online {
		return tasks
	}
	tasks = append(tasks,
		n.host.Run,
		n.leaveSharedPeerID,
		n.swarm.Run,
		n.bandwidth.Run,
		n.notify.Run,
		n.registry.Run,
		n.forwarding.Run,
		loop(n.secondaries.run),
		loop(n.services.Actions.People.SyncTrusted),
		loop(n.saveHints),
		loop(n.tally.Run),
		loop(n.pruneJournal),
		loop(n.watchForLostBlobs),
		loop(n.services.Config.JournalCopies.Keeper.Run),
		loop(func(ctx context.Context) { n.services.Witnesses.RunJournalCosigning(ctx, n.journal) }),
		func(ctx context.Context) error { return n.services.Copier.Bring(ctx, n.journal, n.cfg.JournalCopy) },
	)
	if n.watcher != nil {
		tasks = append(tasks, loop(n.watcher.Run))
	}
	if !n.cfg.NoLoader {
		tasks = append(tasks, loop(n.runLoader))
	}
	return tasks
}

// httpTasks lists one server for each listener that is open.
func (n *Node) httpTasks() (tasks []services.Task) {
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
		h := n.byAccount(n.withSearch(n.registry.Handler()), "")
		tasks = append(tasks, n.serveClients(n.registryListener, n.withPod(h)))
	}
	if n.mirrorListener != nil {
		h := n.byAccount(n.registry.Mirror(mirroredRegistry), mirroredRegistry)
		tasks = append(tasks, n.serveClients(n.mirrorListener, h))
	}
	if n.pushListener != nil {
		serve(n.pushListener, n.registry.PushRedirects())
	}
	if n.metricsServer != nil {
		serve(n.metricsServer.listener, n.metricsServer.handler)
	}
	if n.events != nil {
		serve(n.events.listener, n.events.handler)
	}
	return tasks
}

// serveClients returns the task that serves h to the clients of the registry or the mirror.
func (n *Node) serveClients(l net.Listener, h http.Handler) services.Task {
	h = n.registryGuard.Clients(n.services.Guests.PrioritizeOwner(n.upstream.RejectLoops(n.confineLogins(h))))
	if n.accounts == nil {
		return serveHTTP(l, h)
	}
	return func(ctx context.Context) error { return httpapi.ServeConns(ctx, l, h, n.accounts.ConnContext) }
}

func serveHTTP(l net.Listener, h http.Handler) services.Task {
	return func(ctx context.Context) error { return httpapi.Serve(ctx, l, h) }
}
