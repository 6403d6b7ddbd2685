package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// SiteView aggregates data from all nodes of the site. Where a method has a result named silent, it lists the members
// that were missed. [api.Client] implements it.
type SiteView interface {
	SitePulls(context.Context, api.PullsRequest) (list []api.PullRecord, silent []api.SiteMember, err error)
	SiteFigures(context.Context, api.FiguresRequest) (list []api.RegistryFigures, silent []api.SiteMember, err error)
	SiteMembers(context.Context) ([]api.MemberStatus, error)
}

// Status adds the route for the node's status. brief returns the part that is fast on a large node.
func (m *Mux) Status(full func(context.Context) (api.Status, error), brief func() (api.Status, error), site SiteView) {
	handle(m, api.RouteStatus, func(ctx context.Context, p api.StatusParams) (api.Status, error) {
		if p.Brief {
			return brief()
		}
		status, err := full(ctx)
		if err == nil && p.Site {
			status.Members, err = site.SiteMembers(ctx)
		}
		for _, member := range status.Members {
			if member.Silent {
				status.Missed++
			}
		}
		return status, err
	})
}
