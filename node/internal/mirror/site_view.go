package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/podcheck"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	// viewTimeout is how long to wait for the other nodes of this node's site to report their status, pulls or
	// statistics. A site is a group of nodes that share a secret.
	viewTimeout = 2 * time.Second
	// absentMemberTTL is how long a disconnected node of this node's site is still listed as not responding. A site is
	// a group of nodes that share a secret.
	absentMemberTTL = time.Hour
	// maxViewMembers limits the nodes queried for a report on the whole site. A site is a group of nodes that share a
	// secret.
	maxViewMembers = 512
)

// Member identifies one node of a site. A site is a group of nodes that share a secret.
type Member struct {
	Peer string `json:"peer"`           // the node's peer ID
	Name string `json:"name,omitempty"` // the machine name that the node reports
	// LastContact is when this node or another member last heard from it, to within about a minute.
	LastContact time.Time `json:"last_contact,omitzero"`
	// Reason says why a request to the site missed it: "silent" (it is down or hangs), "left" (it announced its
	// shutdown), "unsupported" (it runs another release) or "unreached" (no member could forward the request in time).
	Reason string `json:"reason,omitempty"`
}

// MemberStatus is the status of one node of a site. A site is a group of nodes that share a secret.
type MemberStatus struct {
	Member
	Silent  bool                   `json:"silent,omitempty"` // the node did not respond within two seconds
	Zone    string                 `json:"zone,omitempty"`   // the node's availability zone
	Version string                 `json:"version,omitempty"`
	Started time.Time              `json:"started,omitzero"`
	Peers   int                    `json:"peers"`           // number of connected peers
	Images  int                    `json:"images"`          // number of images held and seeded
	Bytes   int64                  `json:"bytes"`           // total size of stored blobs
	Today   *transfers.PullFigures `json:"today,omitempty"` // pull statistics since midnight UTC
	Quota   int64                  `json:"quota,omitempty"` // the storage quota in bytes, if it has one
	Free    int64                  `json:"free,omitempty"`  // free bytes on its disk
	// RateLimits are the node's remaining pull quotas at registries.
	RateLimits []RateLimit `json:"rate_limits,omitempty"`
	// Problems lists why pulls bypass a node in Kubernetes.
	Problems []podcheck.Problem `json:"problems,omitempty"`
}

// RateLimit is a registry's pull quota for a machine or user.
type RateLimit struct {
	Registry  string    `json:"registry"`
	Limit     int       `json:"limit"`     // pulls allowed per window
	Remaining int       `json:"remaining"` // pulls left, as last reported by the registry
	Window    int       `json:"window_seconds,omitzero"`
	Checked   time.Time `json:"checked"` // when the registry reported these numbers
}

// errNoSite means that the other nodes of a site cannot be queried, because this node is offline or has no site
// secret. A site is a group of nodes that share a secret.
var errNoSite = fmt.Errorf("%w: this node is not running, or is in no site with a secret: "+
	"dockchain config set site=NAME site_secret=FILE && dockchain restart", errdefs.ErrBadRequest)

// SitePulls returns the image pulls of all nodes in this node's site, newest first, and the nodes that did not
// respond. A site is a group of nodes that share a secret.
func (s *Site) SitePulls(ctx context.Context, req transfers.PullsRequest) (all []transfers.PullRecord, silent []Member, err error) {
	if !s.HasSecret() {
		return nil, nil, errNoSite
	}
	req.After, req.Limit = 0, min(cmp.Or(req.Limit, defaultPullLimit), transfers.MaxPulls) // pull IDs are per member
	own, err := s.deps.Transfers.Pulls(ctx, req)
	if err != nil {
		return nil, nil, err
	}
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewPulls, Limit: req.Limit, Running: req.Running})
	responses = append(responses, viewResponse{Member: s.localMember(), Pulls: own})
	called := shortNames(responses)
	for _, a := range responses {
		for _, r := range a.Pulls {
			r.Member = called[a.Member.Peer]
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b transfers.PullRecord) int { return b.Started.Compare(a.Started) })
	return all[:min(len(all), req.Limit)], silent, err
}

// SiteFigures returns the pull statistics summed over all nodes in this node's site, and the nodes that did not
// respond. A site is a group of nodes that share a secret.
func (s *Site) SiteFigures(ctx context.Context, req transfers.FiguresRequest) (all []transfers.RegistryFigures, silent []Member, err error) {
	if all, err = s.deps.Transfers.Savings.Savings(ctx, req); err != nil {
		return nil, nil, err
	}
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewStats, From: req.From, To: req.To, Daily: req.Daily})
	for _, a := range responses {
		all = append(all, a.Stats...)
	}
	return transfers.MergeRows(all), silent, err
}

// SiteMembers returns the status of each node in this node's site, this node first. A site is a group of nodes that
// share a secret.
func (s *Site) SiteMembers(ctx context.Context) ([]MemberStatus, error) {
	responses, silent, err := s.queryMembers(ctx, viewRequest{Kind: viewStatus})
	if err != nil {
		return nil, err
	}
	var all []MemberStatus
	for _, a := range responses {
		a.Status.Member = a.Member
		all = append(all, *a.Status)
	}
	for _, m := range silent {
		all = append(all, MemberStatus{Member: m, Silent: true})
	}
	slices.SortFunc(all, func(a, b MemberStatus) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Peer, b.Peer)) })
	return append([]MemberStatus{s.myStatus(ctx)}, all...), nil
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

func (s *Site) localMember() Member {
	return Member{Peer: s.deps.Net.ID().String(), Name: cleanText(s.cfg.Machine, maxHostname)}
}

func (s *Site) myStatus(ctx context.Context) MemberStatus {
	m := MemberStatus{}
	if s.deps.LocalStatus != nil {
		m = s.deps.LocalStatus(ctx)
	}
	m.Member, m.Zone = s.localMember(), s.members.zones.local()
	return m
}

// HasSecret reports whether this node is online and belongs to a site with a shared secret.
func (s *Site) HasSecret() bool {
	return !s.cfg.Off && s.deps.Net != nil && s.deps.SiteNetwork != nil && s.members.site != ""
}

// queryMembers sends q to all nodes of this node's site concurrently. A site is a group of nodes that share a secret.
// It returns the valid responses, and the nodes that timed out or sent an invalid response.
func (s *Site) queryMembers(ctx context.Context, q viewRequest) (responses []viewResponse, silent []Member, err error) {
	if !s.HasSecret() {
		return nil, nil, errNoSite
	}
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	var failed []peer.ID
	for _, p := range s.members.expected(time.Now().Add(-absentMemberTTL)) {
		wg.Go(func() {
			a, err := s.queryView(ctx, p, q)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				s.log.Debug("a member does not answer", "peer", p, "err", err)
				failed = append(failed, p)
				return
			}
			responses = append(responses, a)
		})
	}
	wg.Wait()
	for _, p := range slices.DeleteFunc(failed, s.members.isReplaced) {
		silent = append(silent, Member{Peer: p.String(), Name: s.members.nameOf(p)})
	}
	slices.SortFunc(silent, func(a, b Member) int { return cmp.Compare(a.Peer, b.Peer) })
	return responses, silent, nil
}

var errAbsent = errors.New("it is not connected")

// QueryMember sends the request question, of type op, to peer p and returns the response. It fails unless p is
// connected and has proved that it knows this node's site secret.
func (s *Site) QueryMember(ctx context.Context, p peer.ID, op string, question []byte) ([]byte, error) {
	if !s.IsMember(p) {
		return nil, errAbsent
	}
	return s.deps.Net.Request(ctx, p, op, question)
}

// AcceptsPreheats reports whether the other nodes of this node's site may ask it to prefetch images. A site is a group
// of nodes that share a secret.
func (s *Site) AcceptsPreheats() bool { return !s.cfg.NoPreheat }

func (s *Site) queryView(ctx context.Context, p peer.ID, q viewRequest) (a viewResponse, err error) {
	b, err := s.QueryMember(ctx, p, peers.OpView, peers.Encode(q))
	if err != nil {
		return a, err
	}
	if a, err = decodeViewResponse(b, q); err != nil {
		return a, err
	}
	a.Member = Member{Peer: p.String(), Name: a.Name}
	s.members.setName(p, a.Name)
	if a.Status != nil {
		a.Status.Zone = s.members.zones.of(p) // the zone that downloads go by
	}
	return a, nil
}

// HandleView answers a request for this node's pulls, statistics or status from another node of its site. A site is a
// group of nodes that share a secret.
func (s *Site) HandleView(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeViewRequest(req)
	if err != nil {
		return nil, err
	}
	if !s.HasSecret() || !s.IsMember(from) {
		return nil, errdefs.ErrNotFound
	}
	if q.Name != "" {
		s.members.setName(from, cleanText(q.Name, maxHostname))
	}
	a := viewResponse{Name: s.localMember().Name}
	switch q.Kind {
	case viewPulls:
		a.Pulls, err = s.deps.Transfers.Pulls(ctx, transfers.PullsRequest{Limit: q.Limit, Running: q.Running})
	case viewStats:
		a.Stats, err = s.deps.Transfers.Savings.Savings(ctx, transfers.FiguresRequest{From: q.From, To: q.To, Daily: q.Daily})
		a.Stats = transfers.CollapseRows(a.Stats, maxStatsRows)
	case viewStatus:
		m := s.myStatus(ctx)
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

// expected returns the nodes of this node's site that should answer a status query: those connected, and those that
// disconnected after the given time. A site is a group of nodes that share a secret.
func (m *memberSet) expected(after time.Time) []peer.ID {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := slices.Collect(maps.Keys(m.connected))
	for p, was := range m.known.All() {
		if !m.connected[p] && was.left.After(after) {
			out = append(out, p)
		}
	}
	return out[:min(len(out), maxViewMembers)]
}

// setName caches the host name of peer p, to be shown when p does not respond.
func (m *memberSet) setName(p peer.ID, name string) { m.names.Set(p, name) }

func (m *memberSet) nameOf(p peer.ID) string {
	name, _ := m.names.Get(p)
	return name
}
