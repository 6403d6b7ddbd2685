package site

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Values of viewRequest.Kind, which selects the report that a peer is asked for.
const (
	viewPulls  = "pulls"
	viewStats  = "registries"
	viewStatus = "status"
)

const (
	// MaxViewResponse is the maximum size of a peer's report of its pulls, statistics or status, in bytes.
	MaxViewResponse = 512 << 10
	// maxStatsRows limits the rows of registry statistics in one response.
	maxStatsRows = 1500
	maxLimits    = 16 // maximum number of registry pull quotas in one response
	MaxHostname  = 64 // maximum length of a machine's name, in bytes
	MaxText      = 1000
	maxProblems  = 16
	maxFix       = 16 << 10 // bytes; a fix may repeat all mirrors of a machine
	// defaultPullLimit is the number of pulls listed if the request sets no limit.
	defaultPullLimit = 20
)

// viewRequest asks another node of the same site for its pulls, statistics or status. Unknown fields are ignored, for
// compatibility between versions.
type viewRequest struct {
	Kind  string `json:"of"`
	Limit int    `json:"limit,omitempty"` // maximum number of pulls
	From  string `json:"from,omitempty"`  // From and To are the date range for statistics
	To    string `json:"to,omitempty"`
	Daily bool   `json:"daily,omitempty"`
	Name  string `json:"name,omitempty"` // the sender's machine name
	// Running asks only for running pulls.
	Running bool `json:"running,omitempty"`
	// Serves is the sender's Deps.ServesOthers. Members send it when they exchange names.
	Serves bool `json:"serves,omitempty"`
}

type viewResponse struct {
	Name   string                `json:"name,omitempty"`   // the machine's name
	Serves bool                  `json:"serves,omitempty"` // as in viewRequest
	Status *api.MemberStatus     `json:"status,omitempty"`
	Pulls  []api.PullRecord      `json:"pulls,omitempty"`
	Stats  []api.RegistryFigures `json:"registries,omitempty"`
	Member api.SiteMember        `json:"-"` // the sender; set by the receiver
}

func decodeViewRequest(b []byte) (q viewRequest, err error) {
	if err := json.Unmarshal(b, &q); err != nil {
		return q, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if (q.Kind != viewPulls && q.Kind != viewStats && q.Kind != viewStatus) || q.Limit < 0 || q.Limit > transfers.MaxPulls {
		return q, fmt.Errorf("%w: invalid site report request", api.ErrMalformed)
	}
	return q, nil
}

// decodeViewResponse decodes and validates b, a peer's response to the request q for its pulls, statistics or status.
// It truncates strings, removes control characters, and rejects numbers that are negative or could overflow when
// summed.
func decodeViewResponse(b []byte, q viewRequest) (a viewResponse, err error) {
	bad := func(what string) (viewResponse, error) {
		return viewResponse{}, fmt.Errorf("%w: a member sent %s", api.ErrMalformed, what)
	}
	if len(b) > MaxViewResponse {
		return bad("an oversized response")
	}
	if err := json.Unmarshal(b, &a); err != nil {
		return viewResponse{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	a.Name = peers.CleanText(a.Name, MaxHostname)
	switch q.Kind {
	case viewStatus:
		if a.Status == nil || !checkMemberStatus(a.Status) {
			return bad("an invalid status")
		}
		return viewResponse{Name: a.Name, Status: a.Status}, nil
	case viewPulls:
		if len(a.Pulls) > max(q.Limit, defaultPullLimit) {
			return bad("more pulls than requested")
		}
		for i := range a.Pulls {
			if !checkPull(&a.Pulls[i]) {
				return bad("an invalid pull record")
			}
		}
		if q.Running {
			a.Pulls = slices.DeleteFunc(a.Pulls, func(r api.PullRecord) bool { return r.State != api.PullRunning })
		}
		return viewResponse{Name: a.Name, Serves: a.Serves, Pulls: a.Pulls}, nil
	}
	if len(a.Stats) > maxStatsRows {
		return bad("an oversized response")
	}
	for i := range a.Stats {
		if !checkStats(&a.Stats[i], q.Daily) {
			return bad("invalid statistics")
		}
	}
	return viewResponse{Name: a.Name, Stats: a.Stats}, nil
}

func checkMemberStatus(m *api.MemberStatus) bool {
	m.SiteMember, m.Silent, m.Version = api.SiteMember{}, false, peers.CleanText(m.Version, MaxHostname)
	m.Zone = peers.CleanText(m.Zone, maxZone)
	m.Quota, m.Free = max(m.Quota, 0), max(m.Free, 0)
	m.Problems = m.Problems[:min(len(m.Problems), maxProblems)]
	for i := range m.Problems {
		p := &m.Problems[i]
		p.Kind, p.Text, p.Fix = peers.CleanText(p.Kind, MaxText), peers.CleanText(p.Text, MaxText), peers.CleanText(p.Fix, maxFix)
	}
	for i := range m.RateLimits {
		l := &m.RateLimits[i]
		l.Registry = peers.CleanText(l.Registry, MaxText)
		if min(l.Limit, l.Remaining, l.Window) < 0 {
			return false
		}
	}
	return len(m.RateLimits) <= maxLimits && min(m.Peers, m.Images) >= 0 && peers.ValidAmounts(m.Bytes) &&
		(m.Today == nil || validStats(*m.Today))
}

func checkPull(r *api.PullRecord) bool {
	for _, s := range []*string{&r.Name, &r.Client, &r.Why, &r.Cause.Kind, &r.Cause.Host, &r.Cause.Text} {
		*s = peers.CleanText(*s, MaxText)
	}
	r.Member = ""
	t := r.PullTimes
	return (r.Digest == "" || image.CheckDigest(digest.Digest(r.Digest)) == nil) &&
		(r.State == api.PullRunning || r.State == api.PullDone || r.State == api.PullFailed) &&
		peers.ValidAmounts(r.FromPeers, r.FromNeighbours, r.FromUpstream, r.FromDisk, r.Done, r.Total, r.Rate) &&
		validSeconds(r.Seconds, t.Answer, t.Queue, t.Silence, t.Registry, t.Neighbours, t.Peers)
}

func checkStats(r *api.RegistryFigures, daily bool) bool {
	r.Registry = peers.CleanText(r.Registry, MaxText)
	_, err := time.Parse(time.DateOnly, r.Day)
	return r.Registry != "" && (err == nil) == daily && (daily || r.Day == "") && validStats(r.PullFigures)
}

func validStats(f api.PullFigures) bool {
	return peers.ValidAmounts(f.Pulls, f.Asked, f.FromPeers, f.FromNeighbours, f.FromUpstream, f.FromDisk, f.Saved)
}

// validSeconds reports whether all durations are non-negative and small enough to sum.
func validSeconds(all ...float64) bool {
	for _, s := range all {
		if !(s >= 0 && s < 1e9) {
			return false
		}
	}
	return true
}
