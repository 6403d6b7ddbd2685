package node

import (
	"context"
	"errors"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/upstream"
)

func (b backend) Status(ctx context.Context) (views.Status, error) {
	s, err := b.node.services.StatusReader.Status(ctx)
	s.Version, s.Network, s.Home, s.Addresses = b.node.cfg.Version, b.node.cfg.Network, b.node.cfg.Home, b.node.Addresses()
	if err == nil {
		s.Revoked, err = b.node.services.Collector.Revoked(ctx)
	}
	if err == nil {
		s.StoredImages, err = b.node.services.Collector.CountImages()
	}
	if err == nil {
		s.MissingReleases, err = b.node.services.StatusReader.MissingReleases(ctx)
	}
	if s.FurtherNetworks = b.node.secondaries.names(); b.node.members != nil {
		private := b.node.networkStatus()
		s.Private = &private
	}
	s.Timestamps, s.MissingKeys = b.node.services.Stamper.Status(), b.node.services.Sealer.Problems()
	s.RateLimits, s.Proxy = b.node.rateLimits(), upstream.Proxy()
	if err == nil {
		s.News, err = b.node.newsCounts(ctx)
	}
	if err == nil {
		s.Talk, err = b.node.services.Talk.Unread()
	}
	s.ChangedNames, s.Guests = b.node.services.Names.Changed(), b.node.services.Guests.Status()
	s.JournalEndpoints = b.node.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = b.node.services.StatusReader.JournalCopies(b.node.journal.Size())
	if s.Storage != nil {
		s.Storage.Fault = b.node.diskFault()
	}
	if b.node.host != nil {
		s.Joined = string(b.node.host.CameBy())
		s.Saved = b.node.swarm.Stats().Saved() + b.node.registry.Saved()
		s.Found = b.node.services.Updater.ReusedBytes.Load()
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
