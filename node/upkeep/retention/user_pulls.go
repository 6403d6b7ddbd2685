package retention

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// donatedSpace lists the images that the node keeps only for others. The Donor of package donation implements it.
type donatedSpace interface {
	Has(metainfo.Infohash) bool
	Forget(metainfo.Infohash)
	Usage() (count int, bytes int64)
}

// UserPulls wraps the pull service for downloads that the user asked for. If such an image was in donated space, it no
// longer counts as donated afterwards. Otherwise it would be among the first images to be evicted. A release also
// brings its signatures and attestations.
type UserPulls struct {
	pullService
	pinner    *Pinner
	donor     donatedSpace
	referrers *transfers.Tasks[*referrerFetch]
}

// NewUserPulls returns a UserPulls that downloads through pulls. The caller must call [UserPulls.Stop].
func NewUserPulls(pulls pullService, pinner *Pinner, donor donatedSpace) *UserPulls {
	return &UserPulls{
		pullService: pulls,
		pinner:      pinner,
		donor:       donor,
		referrers:   transfers.NewTasks[*referrerFetch](maxReferrerFetches, referrerLinger),
	}
}

// Fetch calls [pull.Service.Fetch], takes the fetched image out of donated space, and caches its referrers. It
// overwrites opts.OnFetched.
func (p *UserPulls) Fetch(ctx context.Context, req api.FetchRequest, opts pull.Options) (api.Fetched, error) {
	opts.OnFetched = p.donor.Forget
	got, err := p.pullService.Fetch(ctx, req, opts)
	if err != nil {
		return got, err
	}
	report := transfers.Reporter(opts.Progress)
	if gap := p.cacheReferrers(ctx, got, req.AwaitAttached, report); gap != "" {
		warning := "some signatures or attestations of " + got.Ref + " " + string(gap)
		report(api.Progress{Step: "find", Item: "signatures", Warning: warning})
	}
	return got, nil
}

// Stop cancels the downloads of referrers that have outlasted their fetch.
func (p *UserPulls) Stop() { p.referrers.StopAll() }
