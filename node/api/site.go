package api

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api/podcheck"
)

// SiteStatus describes the neighbours with which a running node exchanges cached images.
type SiteStatus struct {
	Off        bool   `json:"off,omitempty"`  // the exchange with neighbours is disabled
	Name       string `json:"name,omitempty"` // the site's name; empty if the node is in no site
	Neighbours int    `json:"neighbours"`     // number of connected neighbours
	// Members is the number of neighbours, on any network, that proved that they know the site's secret.
	Members int      `json:"members"`
	Differ  []string `json:"differ,omitempty"` // connected peers with the same site name and another secret
	// Since is when the node began to look for other members.
	Since *time.Time `json:"since,omitempty"`
}

// SiteMember identifies one node of a site.
//
// See [Client.SitePulls] and [Client.SiteFigures].
type SiteMember struct {
	Peer string `json:"peer"`           // the node's peer ID
	Name string `json:"name,omitempty"` // the machine name that the node reports
	// LastContact is when this node or another member last heard from it, to within about a minute.
	LastContact time.Time `json:"last_contact,omitzero"`
	// Reason says why a request to the site missed it: "silent" (it is down or hangs), "left" (it announced its
	// shutdown), "unsupported" (it runs another release) or "unreached" (no member could forward the request in time).
	Reason string `json:"reason,omitempty"`
}

// MemberStatus is the status of one node of a site.
//
// See [Client.SiteMembers].
type MemberStatus struct {
	SiteMember
	Silent  bool         `json:"silent,omitempty"` // the member was missed; Reason says why
	Zone    string       `json:"zone,omitempty"`   // the node's availability zone
	Version string       `json:"version,omitempty"`
	Started time.Time    `json:"started,omitzero"`
	Peers   int          `json:"peers"`           // number of connected peers
	Images  int          `json:"images"`          // number of images held and seeded
	Bytes   int64        `json:"bytes"`           // total size of stored blobs
	Today   *PullFigures `json:"today,omitempty"` // pull statistics since midnight UTC
	Quota   int64        `json:"quota,omitempty"` // the storage quota in bytes, if it has one
	Free    int64        `json:"free,omitempty"`  // free bytes on its disk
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

// SitePulls lists the image pulls served by all nodes of the site, newest first. It also returns the nodes that did not
// respond.
func (c *Client) SitePulls(ctx context.Context, req PullsRequest) ([]PullRecord, []SiteMember, error) {
	res, err := call(ctx, c, RoutePulls, PullsParams{PullsRequest: req, Site: true})
	return res.Pulls, res.Silent, err
}

// SiteFigures returns pull statistics by upstream registry, summed over all nodes of the site. It also returns the
// nodes that did not respond.
func (c *Client) SiteFigures(ctx context.Context, req FiguresRequest) ([]RegistryFigures, []SiteMember, error) {
	res, err := call(ctx, c, RouteSavings, SavingsParams{FiguresRequest: req, Site: true})
	return res.Registries, res.Silent, err
}

// SiteMembers returns the status of each node in the site. The queried node comes first.
func (c *Client) SiteMembers(ctx context.Context) ([]MemberStatus, error) {
	res, err := call(ctx, c, RouteStatus, StatusParams{Site: true})
	return res.Members, err
}
