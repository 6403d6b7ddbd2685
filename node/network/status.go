package network

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/upstream"
)

// Status returns the status of the network, together with that of the process.
func (n *Network) Status(ctx context.Context) (api.Status, error) {
	s, err := n.statusWithProblems(ctx)
	s.Version, s.Network, s.Addresses = n.cfg.Version, n.cfg.Network, n.Addresses()
	if err == nil {
		s.StoredImages, err = n.Collector.CountImages()
	}
	if err == nil {
		s.Talk, err = n.Talk.Unread()
	}
	s.FurtherNetworks, s.Proxy = n.secondaryNames(), upstream.Proxy()
	s.RefusedUsers = n.process.RefusedUsers()
	if n.online {
		s.Joined = string(n.Host.CameBy())
		stats := n.Host.Stats()
		s.Reach, s.Relaying = cmp.Or(string(stats.Reach), "unknown"), stats.Relaying
		s.Saved = n.swarm.Stats().Saved() + n.Registry.Saved()
		s.Found = n.Updater.ReusedBytes.Load()
	}
	return s, err
}

// briefStatus answers [api.Client.BriefStatus].
func (n *Network) briefStatus() (api.Status, error) {
	s, err := n.StatusReader.Brief()
	s.Version, s.Network, s.Addresses = n.cfg.Version, n.cfg.Network, n.Addresses()
	s.MeetingOff = n.meetingOff()
	if n.online {
		s.Reach = string(cmp.Or(reachOf(n.cfg.Reach), n.Host.Stats().Reach))
	}
	if n.MemberList != nil {
		s.Private = new(n.State())
	}
	s.Releases += n.Excerpts.Len()
	if err == nil && s.Releases == 0 { // an empty node gets other advice
		s.StoredImages, err = n.Collector.CountImages()
	}
	return s, err
}

// readinessChecks returns the checks that the API's readiness probe runs.
func (n *Network) readinessChecks() []httpapi.Check {
	return []httpapi.Check{
		{Name: "data", Run: func(context.Context) error {
			_, err := os.Stat(n.cfg.Home)
			return err
		}},
		{Name: "peers", Warning: true, Run: func(context.Context) error {
			if len(n.remote.Net.PeerInfos()) == 0 {
				return errors.New("no peer is connected")
			}
			return nil
		}},
		{Name: "trust", Warning: true, Run: func(context.Context) error { return n.Approver.PolicyError() }},
	}
}

// Addresses returns the addresses on which the node listens for clients, and for this network's peers.
func (n *Network) Addresses() api.Addresses {
	if !n.online {
		return api.Addresses{Peer: []string{}}
	}
	a := n.process.Listeners()
	a.Peer, a.BitTorrent = n.Host.Addrs(), n.swarm.Addr()
	return a
}
