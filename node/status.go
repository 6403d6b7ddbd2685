package node

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/upstream"
)

func (n actionsAdapter) Status(ctx context.Context, r *views.StatusReader) (api.Status, error) {
	s, err := n.statusWithProblems(ctx, r)
	s.Version, s.Network, s.Addresses = n.cfg.Version, n.cfg.Network, n.Addresses()
	if err == nil {
		s.StoredImages, err = n.services.Collector.CountImages()
	}
	if err == nil {
		s.Talk, err = n.services.Talk.Unread()
	}
	s.FurtherNetworks, s.Proxy = n.secondaries.names(), upstream.Proxy()
	s.RefusedUsers = n.refusedUsers()
	if n.host != nil {
		s.Joined = string(n.host.CameBy())
		stats := n.host.Stats()
		s.Reach, s.Relaying = cmp.Or(string(stats.Reach), "unknown"), stats.Relaying
		s.Saved = n.swarm.Stats().Saved() + n.registry.Saved()
		s.Found = n.services.Updater.ReusedBytes.Load()
	}
	return s, err
}

// briefStatus answers [api.Client.BriefStatus].
func (n *Node) briefStatus() (api.Status, error) {
	s, err := n.services.StatusReader.Brief()
	s.Version, s.Network, s.Addresses = n.cfg.Version, n.cfg.Network, n.Addresses()
	s.MeetingOff = n.meetingOff()
	if n.host != nil {
		s.Reach = string(cmp.Or(reachOf(n.cfg.Reach), n.host.Stats().Reach))
	}
	if n.members != nil {
		s.Private = new(n.networkStatus())
	}
	s.Releases += n.services.Excerpts.Len()
	if err == nil && s.Releases == 0 { // an empty node gets other advice
		s.StoredImages, err = n.services.Collector.CountImages()
	}
	return s, err
}

// statusForMetrics returns the part of the status that metrics need.
func (n *Node) statusForMetrics(ctx context.Context) (api.Status, error) {
	return n.statusWithProblems(ctx, n.services.StatusReader)
}

// readinessChecks returns the checks that the API's readiness probe runs.
func (n *Node) readinessChecks() []httpapi.Check {
	return []httpapi.Check{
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
