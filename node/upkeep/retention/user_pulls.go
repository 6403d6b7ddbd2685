package retention

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// donatedSpace lists the images that the node keeps only for others. The Donor of package donation implements it.
type donatedSpace interface {
	Has(metainfo.Infohash) bool
	Forget(metainfo.Infohash)
	Usage() (count int, bytes int64)
}

// UserPulls wraps the pull service for downloads that the user asked for. If such an image was in donated space, it no
// longer counts as donated afterwards. Otherwise it would be among the first images to be evicted.
type UserPulls struct {
	pullService
	donor donatedSpace
}

// NewUserPulls returns a UserPulls that downloads through pulls.
func NewUserPulls(pulls pullService, donor donatedSpace) UserPulls { return UserPulls{pulls, donor} }

// Fetch calls [pull.Service.Fetch], and takes the fetched image out of donated space. It overwrites opts.OnFetched.
func (p UserPulls) Fetch(ctx context.Context, req api.FetchRequest, opts pull.Options) (api.Fetched, error) {
	opts.OnFetched = p.donor.Forget
	return p.pullService.Fetch(ctx, req, opts)
}
