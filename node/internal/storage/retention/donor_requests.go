package retention

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/release/images"
)

// UserPulls downloads images that a user asked for. They no longer count as donated space, which is evicted first.
type UserPulls struct {
	pullService
	donor *Donor
}

// NewUserPulls returns a UserPulls that downloads through pulls.
func NewUserPulls(pulls pullService, donor *Donor) UserPulls { return UserPulls{pulls, donor} }

// Fetch is [pull.Service.Fetch]. It sets opts.OnFetched.
func (p UserPulls) Fetch(ctx context.Context, req images.FetchRequest, opts pull.Options) (images.Fetched, error) {
	opts.OnFetched = p.donor.Forget
	return p.pullService.Fetch(ctx, req, opts)
}
