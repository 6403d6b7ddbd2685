package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/reputation/runs"
)

// How reliably an image runs.
type (
	Standing = runs.Standing
	RanSaid  = runs.Said
)

// Standings, and the reports behind them.
type (
	Counted            = trustpolicy.Counted
	JudgementRequest   = trustpolicy.JudgementRequest
	RepositoryStanding = trustpolicy.RepositoryStanding
	Standings          = trustpolicy.Standings
	RanReport          = trustpolicy.RanReport
	Reports            = trustpolicy.Reports
	ReportsRequest     = trustpolicy.ReportsRequest
)

// Reports previews the public reports about images that ran here. It signs nothing.
func (x *Exchange) Reports(ctx context.Context) (Reports, error) {
	return x.services().Rater.Reports(ctx)
}

// ShareReports turns on or off the publishing of run reports every four weeks.
func (x *Exchange) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	return x.services().Rater.ShareReports(ctx, req)
}

// TrustJudgement says that another author judges images well.
func (x *Exchange) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return x.services().Rater.TrustJudgement(ctx, req)
}

// Standings returns whose reports count here and, if author is set, the standing of that author's images.
func (x *Exchange) Standings(ctx context.Context, author string) (Standings, error) {
	return x.services().Rater.Standings(ctx, author)
}

// CountRuns adds the container runs in j to the standing of images. Call it before Run.
func (x *Exchange) CountRuns(j trustpolicy.Journal) {
	x.runs = j
	x.services().Rater.SetJournal(j)
}

// LoadedAs returns the manifest digest of an image that this node loaded into Docker, or "" if it is not known.
func (x *Exchange) LoadedAs(name, config string) string {
	return images.LoadedManifest(x.Store.Storage(), x.Index, name, config)
}

// ReleasedAs returns the name under which this node's author, or else a trusted or aliased one, released the digest
// root. It returns "" if none of them did.
func (x *Exchange) ReleasedAs(root string) string {
	return x.services().Catalog.ReleasedAs(root)
}
