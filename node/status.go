package node

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/upstream"
)

func (n actionsAdapter) Status(ctx context.Context, r *views.StatusReader) (views.Status, error) {
	s, err := r.Status(ctx)
	s.Version, s.Network, s.Home, s.Addresses = n.cfg.Version, n.cfg.Network, n.cfg.Home, n.Addresses()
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
	s.RateLimits, s.Proxy, s.Pod = n.rateLimits(), upstream.Proxy(), n.podReport()
	if err == nil {
		s.News, err = n.newsCounts(ctx)
	}
	if err == nil {
		s.Talk, err = n.services.Talk.Unread()
	}
	s.ChangedNames, s.Guests = n.services.Names.Changed(), n.services.Guests.Status()
	s.Lost, s.Unclaimed = n.healing().Report(), n.healing().UnclaimedFile()
	s.JournalEndpoints = n.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = r.JournalCopies(n.journal.Size())
	if s.Storage != nil {
		s.Storage.Fault = n.diskFault()
	}
	if n.host != nil {
		s.Joined = string(n.host.CameBy())
		stats := n.host.Stats()
		s.Reach, s.Relaying = cmp.Or(string(stats.Reach), "unknown"), stats.Relaying
		s.Saved = n.swarm.Stats().Saved() + n.registry.Saved()
		s.Found = n.services.Updater.ReusedBytes.Load()
	}
	return s, err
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
