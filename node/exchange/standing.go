package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/reputation/runs"
)

// An image's reliability score ("standing"), and a user's report on how the image ran.
type (
	Standing = runs.Standing
	RanSaid  = runs.Said
)

// Requests and results for reliability scores ("standings") and the run reports that they are computed from.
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

// ShareReports enables or disables publishing reports on how images ran on this machine. They are published every four
// weeks.
func (x *Exchange) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	return x.services().Rater.ShareReports(ctx, req)
}

// TrustJudgement signs a log entry stating that this author trusts another author's reports about images.
func (x *Exchange) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return x.services().Rater.TrustJudgement(ctx, req)
}

// Standings lists the authors whose reports on how images ran are used in this node's reliability scores. If author is
// set, it also returns the scores of that author's images.
func (x *Exchange) Standings(ctx context.Context, author string) (Standings, error) {
	return x.services().Rater.Standings(ctx, author)
}

// CountRuns includes the container runs recorded in j in the reliability scores of images. Call it before Run.
//
// Deprecated: Nothing replaces it. A node from package node counts the runs in its own journal by itself.
func (x *Exchange) CountRuns(j trustpolicy.Journal) {
	x.runs = j
	x.services().Rater.SetJournal(j)
}

// LoadedAs returns the manifest digest of an image that this node loaded into Docker, or "" if it is not known. name
// is the image's name in Docker, and config is the digest of its config.
//
// Deprecated: Nothing replaces it. A node from package node does this lookup internally, for its run statistics and
// news.
func (x *Exchange) LoadedAs(name, config string) string {
	return fetch.LoadedManifest(x.Store.Storage(), x.Index, name, config)
}

// ReleasedAs returns the name under which the image with the digest root was published. It prefers this node's author,
// then tries authors who are trusted or have a local alias. It returns "" if none of them published it.
func (x *Exchange) ReleasedAs(root string) string {
	return x.services().Catalog.ReleasedAs(root)
}
