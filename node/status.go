package node

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/serve/views"
	"github.com/dockchains/dockchain/node/upstream"
)

func (n actionsAdapter) Status(ctx context.Context, r *views.StatusReader) (views.Status, error) {
	s, err := r.Status(ctx)
	if err == nil {
		s.Keeper, err = n.keeperStatus(ctx)
	}
	s = n.withProblems(s)
	s.Version, s.Network, s.Addresses = n.cfg.Version, n.cfg.Network, n.Addresses()
	if err == nil {
		s.Revoked, err = n.services.Collector.Revoked(ctx)
	}
	if err == nil {
		s.StoredImages, err = n.services.Collector.CountImages()
	}
	if err == nil {
		s.MissingReleases, err = r.MissingReleases(ctx)
	}
	if s.FurtherNetworks = n.secondaries.names(); n.members != nil {
		private := n.networkStatus()
		s.Private = &private
	}
	s.Timestamps, s.MissingKeys = n.services.Stamper.Status(), n.services.Sealer.Problems()
	if err == nil {
		s.News, err = n.newsCounts(ctx)
	}
	if err == nil {
		s.Talk, err = n.services.Talk.Unread()
	}
	s.ChangedNames, s.Proxy = n.services.Names.Changed(), upstream.Proxy()
	s.JournalEndpoints = n.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = r.JournalCopies(n.journal.Size())
	if n.host != nil {
		s.Joined = string(n.host.CameBy())
		stats := n.host.Stats()
		s.Reach, s.Relaying = cmp.Or(string(stats.Reach), "unknown"), stats.Relaying
		s.Saved = n.swarm.Stats().Saved() + n.registry.Saved()
		s.Found = n.services.Updater.ReusedBytes.Load()
	}
	return s, err
}

// withProblems adds the node's problems to s, and the facts from which they follow.
func (n *Node) withProblems(s views.Status) views.Status {
	s.Home, s.RateLimits, s.Pod, s.Guests = n.cfg.Home, n.rateLimits(), n.podReport(), n.services.Guests.Status()
	s.Lost, s.Unclaimed = n.healing().Report(), n.healing().UnclaimedFile()
	s.IncompleteLogs = n.services.Validator.IncompleteLogs()
	if s.Storage != nil {
		s.Storage.Fault = n.diskFault()
	}
	if n.services.Overview != nil {
		s.Problems = n.services.Overview.Problems(s)
	}
	return s
}

// statusForMetrics returns the part of the status that metrics need.
func (n *Node) statusForMetrics(ctx context.Context) (views.Status, error) {
	s, err := n.services.StatusReader.Status(ctx)
	if err == nil {
		s.Keeper, err = n.keeperStatus(ctx)
	}
	return n.withProblems(s), err
}

// readinessChecks returns the checks that the API's readiness probe runs.
func (n *Node) readinessChecks() []api.Check {
	return []api.Check{
		{Name: "data", Run: func(context.Context) error {
			_, err := os.Stat(n.cfg.Home)
			return err
		}},
		{Name: "peers", Warning: true, Run: func(context.Context) error {
			if n.host == nil || len(n.host.Peers()) == 0 {
				return errors.New("no peer is connected")
			}
			return nil
		}},
		{Name: "trust", Warning: true, Run: func(context.Context) error { return n.services.Approver.PolicyError() }},
	}
}
