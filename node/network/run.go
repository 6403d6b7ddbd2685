package network

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A Task is a long-running goroutine. It returns when ctx ends. An error stops all other tasks.
type Task func(ctx context.Context) error

// Loop returns a Task for a function that handles its own errors.
func Loop(run func(context.Context)) Task {
	return func(ctx context.Context) error {
		run(ctx)
		return nil
	}
}

// Run starts the goroutines of all services and the given tasks, and blocks until ctx ends or a task fails. When all
// have returned, it saves the remaining state.
func (n *Network) Run(ctx context.Context, tasks ...Task) error {
	if n.online {
		n.Overview.Start()
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, task := range slices.Concat(tasks, n.tasks()) {
		g.Go(func() error { return task(ctx) })
	}
	<-ctx.Done()
	n.stopRequests()
	err := g.Wait()
	n.Transfers.Flush()
	return err
}

// tasks lists the goroutines of the network. This is the one place that decides which of them start.
func (n *Network) tasks() []Task {
	tasks := []Task{n.Store.Run}
	loops := []func(context.Context){
		n.catchUpIndex, n.flushLoop, n.Transfers.Run, n.Transfers.RunCacheSync, n.Rater.Run, n.Collector.Run,
		n.Catalog.IndexBacklog,
	}
	if n.skew != nil {
		loops = append(loops, func(ctx context.Context) { n.skew.Run(ctx, n.medianPeerTime) })
	}
	if n.online {
		tasks = append(tasks,
			n.Host.Run, n.leaveSharedPeerID, n.swarm.Run, n.bandwidth.Run, n.Notify.Run, n.Registry.Run, n.forwarding.Run,
			func(ctx context.Context) error { return n.Copier.Bring(ctx, n.Journal, n.cfg.JournalCopy) },
		)
		loops = append(loops, n.onlineLoops()...)
	}
	for _, run := range loops {
		tasks = append(tasks, Loop(run))
	}
	return tasks
}

func (n *Network) onlineLoops() []func(context.Context) {
	loops := []func(context.Context){
		n.Syncer.Run, n.Forks.Run, n.Witnesses.Run, n.CopyFinder.Run, n.Signer.Restoration.Run,
		n.Actions.People.SyncTrusted, n.enforceLogBudget, n.IndexServer.Announce, n.IndexClient.Run, n.Excerpts.Run,
		n.Seeder.Run, n.Updater.Run, n.UpdateServer.Run, n.PatchMaker.Run, n.Keeper.Run, n.saveHints,
		n.SiteCopier.Run, n.Site.Run, n.Puller.Run, n.Tags.Run, n.Sharer.Run,
		n.Fetches.Run, n.Pinner.Run, n.Donor.Run, n.Scrubber.Run, n.watchForLostBlobs,
		n.Rater.RunOnline, n.Collector.RunOnline,
		func(ctx context.Context) { n.Collector.WatchSpace(ctx, n.spaceLog) },
		n.Overview.Run, n.Stamper.Run, n.Sealer.Run, n.Talk.Run, n.Names.Run, n.Starter.Run, n.News.Run,
		n.tally.Run, n.pruneJournal, n.journalCopies.Run,
		func(ctx context.Context) { n.Witnesses.RunJournalCosigning(ctx, n.Journal) },
	}
	if n.Members != nil {
		loops = append(loops, n.Members.Run)
	}
	if n.Guests != nil {
		loops = append(loops, n.Guests.Run)
	}
	if n.watcher != nil {
		loops = append(loops, n.watcher.Run)
	}
	return loops
}

// stopRequests cancels the shared downloads and lookups, which outlive the requests that started them.
func (n *Network) stopRequests() {
	n.Preheater.Stop()
	n.UserPulls.Stop()
	n.Fetcher.Stop()
	n.Tags.Stop()
	n.Waivers.Stop()
	n.Puller.Stop()
	n.SignatureFinder.Stop()
	n.Approver.Stop()
	n.Documents.Stop()
	n.Hosts.Stop()
}

// flushLoop saves reputations and usage counters periodically, and once more when ctx ends.
func (n *Network) flushLoop(ctx context.Context) {
	tick := time.NewTicker(peers.FlushInterval)
	defer tick.Stop()
	defer n.flush()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			n.flush()
		}
	}
}

func (n *Network) flush() {
	if err := n.Store.SaveReputation(n.reputation.Changed()); err != nil {
		n.serviceLog.Warn("cannot save the reputation of peers", "err", err)
	}
	n.Quotas.FlushUsage()
	if err := n.Collector.CreditReads(context.Background()); err != nil {
		n.serviceLog.Warn("cannot work out which images were used", "err", err)
	}
	n.LocalImages.FlushAccessTimes()
}
