package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/cache/site"
)

// SiteMember identifies one node of a site. [Client.SitePulls] and [Client.SiteFigures] use it to list the nodes that
// did not answer, and why.
//
// See [site.Member] for its fields.
type SiteMember = site.Member

// MemberStatus is the status of one node of a site, as [Client.SiteMembers] lists it.
//
// See [site.MemberStatus] for its fields.
type MemberStatus = site.MemberStatus

// RateLimit describes a registry's rate limit, as a [MemberStatus] reports it.
type RateLimit = site.RateLimit

// SitePulls lists the image pulls served by all nodes of the site, newest first. It also returns the nodes that did not
// respond.
func (c *Client) SitePulls(ctx context.Context, req PullsRequest) ([]PullRecord, []SiteMember, error) {
	q := pullsQuery(req)
	q.Set("site", "true")
	var res PullsResponseBody
	err := c.call(ctx, http.MethodGet, "pulls?"+q.Encode(), nil, &res)
	return res.Pulls, res.Silent, err
}

// SiteFigures returns pull statistics by upstream registry, summed over all nodes of the site. It also returns the
// nodes that did not respond.
func (c *Client) SiteFigures(ctx context.Context, req FiguresRequest) ([]RegistryFigures, []SiteMember, error) {
	q := savingsQuery(req)
	q.Set("site", "true")
	var res SavingsResponseBody
	err := c.call(ctx, http.MethodGet, "stats/registries?"+q.Encode(), nil, &res)
	return res.Registries, res.Silent, err
}

// SiteMembers returns the status of each node in the site. The queried node comes first.
func (c *Client) SiteMembers(ctx context.Context) ([]MemberStatus, error) {
	var res Status
	err := c.call(ctx, http.MethodGet, "status?site=true", nil, &res)
	return res.Members, err
}
