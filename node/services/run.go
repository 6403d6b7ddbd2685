package services

import (
	"context"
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
func (s *Services) Run(ctx context.Context, tasks ...Task) error {
	if s.Overview != nil {
		s.Overview.Start()
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, run := range s.loops() {
		tasks = append(tasks, Loop(run))
	}
	for _, task := range tasks {
		g.Go(func() error { return task(ctx) })
	}
	<-ctx.Done()
	s.stopRequests()
	err := g.Wait()
	s.Transfers.Flush()
	return err
}

// loops lists the goroutines of the services.
func (s *Services) loops() []func(context.Context) {
	loops := []func(context.Context){s.catchUpIndex, s.flushLoop, s.Transfers.Run, s.Rater.Run, s.Collector.Run}
	loops = append(loops, s.Transfers.RunCacheSync, s.Catalog.IndexBacklog)
	if s.Deps.Net == nil {
		return loops
	}
	loops = append(loops,
		s.Syncer.Run, s.Forks.Run, s.Witnesses.Run, s.CopyFinder.Run, s.Signer.Restoration.Run,
		s.enforceLogBudget, s.IndexServer.Announce, s.IndexClient.Run, s.Excerpts.Run,
		s.Seeder.Run, s.Updater.Run, s.Updater.ServeGzip, s.Keeper.Run,
		s.SiteCopier.Run,
		func(ctx context.Context) { s.Collector.WatchSpace(ctx, s.SpaceLog) },
		s.Site.Run, s.Puller.Run, s.Tags.Run, s.Sharer.Run,
		s.Fetches.Run, s.Pinner.Run, s.Donor.Run, s.Scrubber.Run,
	)
	if s.Overview != nil {
		loops = append(loops, s.Overview.Run)
	}
	if s.Members != nil {
		loops = append(loops, s.Members.Run)
	}
	loops = append(loops, s.Stamper.Run, s.Sealer.Run, s.Talk.Run, s.Names.Run, s.Starter.Run, s.News.Run)
	if s.Guests != nil {
		loops = append(loops, s.Guests.Run)
	}
	return loops
}

// stopRequests cancels the shared downloads and lookups, which outlive the requests that started them.
func (s *Services) stopRequests() {
	s.Preheater.Stop()
	s.Fetcher.Stop()
	s.Tags.Stop()
	s.Waivers.Stop()
	s.Puller.Stop()
	s.SignatureFinder.Stop()
	s.Approver.Stop()
	s.Documents.Stop()
}

// flushLoop saves reputations and usage counters periodically, and once more when ctx ends.
func (s *Services) flushLoop(ctx context.Context) {
	tick := time.NewTicker(peers.FlushInterval)
	defer tick.Stop()
	defer s.flush()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.flush()
		}
	}
}

func (s *Services) flush() {
	if err := s.Deps.Store.SaveReputation(s.Deps.Reputation.Changed()); err != nil {
		s.Log.Warn("cannot save the reputation of peers", "err", err)
	}
	s.Quotas.FlushUsage()
	if err := s.Collector.CreditReads(context.Background()); err != nil {
		s.Log.Warn("cannot work out which images were used", "err", err)
	}
	s.LocalImages.FlushAccessTimes()
}
