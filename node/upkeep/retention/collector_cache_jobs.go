package retention

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// cacheJobsInterval is how often the pull-through cache is polled for background downloads. Polling is needed because
// clients do not announce the end of a pull.
const cacheJobsInterval = time.Second

// A CacheJobs returns the background downloads that the pull-through cache wants now. These are missing layers of
// cached images, and copies that this node should hold for its site.
type CacheJobs func(completion.MakeSpace) []completion.Job

// runCacheJobs passes the pull-through cache's background downloads to [Fetches], until ctx is done.
func (gc *Collector) runCacheJobs(ctx context.Context) {
	for hadJobs := false; retry.Sleep(ctx, cacheJobsInterval); {
		var all []wantedFetch
		for _, job := range gc.deps.CacheJobs(gc.makeSpace) {
			all = append(all, wantedFetch{key: job.Key, run: job.Run})
		}
		if hadJobs || all != nil {
			gc.deps.Fetches.setWanted(forCache, all)
		}
		hadJobs = all != nil
	}
}

// makeSpace evicts images until need more bytes fit, for a background download of the pull-through cache. It evicts
// only images whose last use was before usedAt. It implements [completion.MakeSpace].
func (gc *Collector) makeSpace(ctx context.Context, need int64, usedAt time.Time) error {
	short := shortfall(gc.deps.Blobs.Usage(), need)
	if need == 0 || short == 0 {
		return nil
	}
	c := &collection{gc: gc, grace: gc.deps.PinState.Cfg.Grace, wantBytes: short, usedBefore: usedAt, forCache: true}
	if err := c.runExclusive(ctx, func(api.Progress) {}); err != nil {
		return err
	}
	if shortfall(gc.deps.Blobs.Usage(), need) > 0 {
		return fmt.Errorf("%w: the other images are pinned, or were used more recently", api.ErrStorageQuota)
	}
	return nil
}

// shortfall returns how many bytes must be freed before need more fit.
func shortfall(u blobs.Usage, need int64) (n int64) {
	if u.Quota > 0 {
		n = max(n, u.Used()+need-u.Quota)
	}
	return max(n, diskShortfall(u, need))
}
