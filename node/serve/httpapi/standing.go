package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Judgements manages whose opinion of images the user trusts, and the node's own reports on how images ran.
// [api.Client] implements it.
type Judgements interface {
	TrustJudgement(context.Context, api.JudgementRequest) (api.Said, error)
	Standings(ctx context.Context, author string) (api.Standings, error)
	Reports(context.Context) (api.Reports, error)
	ShareReports(context.Context, api.ReportsRequest) (api.Reports, error)
}

// Judgements adds the routes for standings and reports.
func (m *Mux) Judgements(j Judgements) {
	handle(m, api.RouteStandings, func(ctx context.Context, p api.AuthorParams) (api.Standings, error) {
		return j.Standings(ctx, p.Author)
	})
	handleNoInput(m, api.RouteReports, j.Reports)
	handle(m, api.RouteShareReports, j.ShareReports)
	handle(m, api.RouteTrustJudgement, j.TrustJudgement)
}
