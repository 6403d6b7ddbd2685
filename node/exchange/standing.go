package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/reputation/runs"
)

// From package runs.
type (
	Standing = runs.Standing
	RanSaid  = runs.Said
)

// From standing.
type (
	Counted            = trustpolicy.Counted
	JudgementRequest   = trustpolicy.JudgementRequest
	RepositoryStanding = trustpolicy.RepositoryStanding
	Standings          = trustpolicy.Standings
	RanReport          = trustpolicy.RanReport
	Reports            = trustpolicy.Reports
	ReportsRequest     = trustpolicy.ReportsRequest
)

// Reports tells what would become public of the images that ran here, and signs nothing.
func (x *Exchange) Reports(ctx context.Context) (Reports, error) {
	return x.services().Rater.Reports(ctx)
}

// ShareReports has this author tell everybody, every four weeks, what ran here, or no more.
func (x *Exchange) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	return x.services().Rater.ShareReports(ctx, req)
}

// TrustJudgement says that another author judges images well.
func (x *Exchange) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return x.services().Rater.TrustJudgement(ctx, req)
}

// Standings tells whose word on images counts here and, with an author's name, how that one's
// images stand.
func (x *Exchange) Standings(ctx context.Context, author string) (Standings, error) {
	return x.services().Rater.Standings(ctx, author)
}
