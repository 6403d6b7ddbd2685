package site

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// errNoSite means that the other nodes of a site cannot be queried, because this node is offline or has no site secret.
var errNoSite = fmt.Errorf("%w: this node is not running, or is in no site with a secret: "+
	"dockchain config set site=NAME site_secret=FILE && dockchain restart", api.ErrBadRequest)

// SitePulls returns the image pulls of all nodes in this node's site, newest first, and the nodes that did not respond.
func (s *Site) SitePulls(ctx context.Context, req api.PullsRequest) (all []api.PullRecord, silent []api.SiteMember, err error) {
	if !s.HasSecret() {
		return nil, nil, errNoSite
	}
	req.After, req.Limit = 0, min(cmp.Or(req.Limit, defaultPullLimit), transfers.MaxPulls) // pull IDs are per member
	own, err := s.deps.Transfers.Pulls(ctx, req)
	if err != nil {
		return nil, nil, err
	}
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewPulls, Limit: req.Limit, Running: req.Running})
	responses = append(responses, viewResponse{Member: s.LocalMember(), Pulls: own})
	called := shortNames(responses)
	for _, a := range responses {
		for _, r := range a.Pulls {
			r.Member = called[a.Member.Peer]
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b api.PullRecord) int { return b.Started.Compare(a.Started) })
	return all[:min(len(all), req.Limit)], silent, err
}

// SiteFigures returns the pull statistics summed over all nodes in this node's site, and the nodes that did not
// respond.
func (s *Site) SiteFigures(ctx context.Context, req api.FiguresRequest) (all []api.RegistryFigures, silent []api.SiteMember, err error) {
	if all, err = s.deps.Transfers.Savings.Savings(ctx, req); err != nil {
		return nil, nil, err
	}
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewStats, From: req.From, To: req.To, Daily: req.Daily})
	for _, a := range responses {
		all = append(all, a.Stats...)
	}
	return transfers.MergeRows(all), silent, err
}

// SiteMembers returns the status of each node in this node's site, this node first.
func (s *Site) SiteMembers(ctx context.Context) ([]api.MemberStatus, error) {
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewStatus})
	if err != nil {
		return nil, err
	}
	var all []api.MemberStatus
	for _, a := range responses {
		a.Status.SiteMember = a.Member
		all = append(all, *a.Status)
	}
	for _, m := range silent {
		all = append(all, api.MemberStatus{SiteMember: m, Silent: true})
	}
	slices.SortFunc(all, func(a, b api.MemberStatus) int { return compareMembers(a.SiteMember, b.SiteMember) })
	return append([]api.MemberStatus{s.LocalStatus(ctx)}, all...), nil
}

// shortNames maps the peer ID of each node in responses to a display name. That is the machine name, followed by the
// end of the peer ID if the name is not unique.
func shortNames(responses []viewResponse) map[string]string {
	named, short := map[string]int{}, map[string]string{}
	for _, a := range responses {
		named[a.Member.Name]++
	}
	for _, a := range responses {
		name, id := a.Member.Name, a.Member.Peer
		switch {
		case name == "":
			name = id
		case named[name] > 1:
			name += "/" + id[max(0, len(id)-6):]
		}
		short[id] = name
	}
	return short
}

// LocalMember returns this node's peer ID and name.
func (s *Site) LocalMember() api.SiteMember {
	return api.SiteMember{Peer: s.deps.Net.ID().String(), Name: peers.CleanText(s.cfg.Machine, MaxHostname)}
}

// LocalStatus returns the status of this node, which must be running.
func (s *Site) LocalStatus(ctx context.Context) api.MemberStatus {
	m := api.MemberStatus{}
	if s.deps.LocalStatus != nil {
		m = s.deps.LocalStatus(ctx)
	}
	m.SiteMember, m.Zone = s.LocalMember(), s.members.zones.local()
	m.LastContact = time.Now().UTC().Truncate(time.Second)
	return m
}

// HasSecret reports whether this node is online and belongs to a site with a shared secret.
func (s *Site) HasSecret() bool {
	return !s.cfg.Off && s.deps.Net.IsOnline() && s.members.site != ""
}

// queryMembers sends q to all other members. It returns the valid responses, and the members that it missed.
func (s *Site) queryMembers(ctx context.Context, q viewRequest) (responses []viewResponse, missed []api.SiteMember, err error) {
	missed, err = s.AskMembers(ctx, peers.OpView, peers.Encode(q), func(from api.SiteMember, b []byte) error {
		a, err := decodeViewResponse(b, q)
		if err != nil {
			return err
		}
		from.Name = cmp.Or(a.Name, from.Name)
		a.Member = from
		if p, err := peer.Decode(from.Peer); err == nil && a.Status != nil && s.IsMember(p) {
			a.Status.Zone = s.members.zones.of(p) // the zone that downloads go by
		}
		if responses = append(responses, a); q.Kind == viewPulls && len(responses)%16 == 0 {
			dropOlderPulls(responses, q.Limit)
		}
		return nil
	})
	return responses, missed, err
}

// dropOlderPulls frees the pulls in responses that are not among the newest limit of all.
func dropOlderPulls(responses []viewResponse, limit int) {
	var starts []time.Time
	for _, a := range responses {
		for _, r := range a.Pulls {
			starts = append(starts, r.Started)
		}
	}
	if limit <= 0 || len(starts) <= limit {
		return
	}
	slices.SortFunc(starts, time.Time.Compare)
	isOlder := func(r api.PullRecord) bool { return r.Started.Before(starts[len(starts)-limit]) }
	for i, a := range responses {
		responses[i].Pulls = slices.Clone(slices.DeleteFunc(a.Pulls, isOlder))
	}
}

// AcceptsPreheats reports whether the other nodes of this node's site may ask it to prefetch images.
func (s *Site) AcceptsPreheats() bool { return !s.cfg.NoPreheat }

// HandleView answers a request for this node's pulls, statistics or status from another node of its site.
func (s *Site) HandleView(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeViewRequest(req)
	if err != nil {
		return nil, err
	}
	if !s.HasSecret() || !s.IsMember(from) {
		return nil, api.ErrNotFound
	}
	s.members.directory.setName(from, q.Name)
	s.members.noteServer(q.Serves)
	a := viewResponse{Name: s.LocalMember().Name, Serves: s.deps.ServesOthers}
	switch q.Kind {
	case viewPulls:
		a.Pulls, err = s.deps.Transfers.Pulls(ctx, api.PullsRequest{Limit: q.Limit, Running: q.Running})
	case viewStats:
		a.Stats, err = s.deps.Transfers.Savings.Savings(ctx, api.FiguresRequest{From: q.From, To: q.To, Daily: q.Daily})
		a.Stats = transfers.CollapseRows(a.Stats, maxStatsRows)
	case viewStatus:
		m := s.LocalStatus(ctx)
		a.Status = &m
	}
	if err != nil {
		return nil, err
	}
	b := peers.Encode(a)
	for len(b) > MaxViewResponse && len(a.Pulls) > 0 { // drop the older half until the response fits
		a.Pulls = a.Pulls[:len(a.Pulls)/2]
		b = peers.Encode(a)
	}
	return b, nil
}
