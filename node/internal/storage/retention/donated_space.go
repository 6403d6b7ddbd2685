package retention

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/release/fetch"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// donatedSpace lists the images that the node keeps only for others. The Donor of package donation implements it.
type donatedSpace interface {
	Has(metainfo.Infohash) bool
	Forget(metainfo.Infohash)
	Usage() (count int, bytes int64)
}

// UserPulls downloads images that a user asked for. They no longer count as donated space, which is evicted first.
type UserPulls struct {
	pullService
	donor donatedSpace
}

// NewUserPulls returns a UserPulls that downloads through pulls.
func NewUserPulls(pulls pullService, donor donatedSpace) UserPulls { return UserPulls{pulls, donor} }

// Fetch is [pull.Service.Fetch]. It sets opts.OnFetched.
func (p UserPulls) Fetch(ctx context.Context, req fetch.FetchRequest, opts pull.Options) (fetch.Fetched, error) {
	opts.OnFetched = p.donor.Forget
	return p.pullService.Fetch(ctx, req, opts)
}
