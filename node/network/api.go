package network

import (
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/imageio"
)

// APIOptions connects each group of routes to its service, except those that concern the whole process.
func (n *Network) APIOptions() httpapi.Options {
	options := httpapi.Options{
		Version:      n.cfg.Version,
		Metrics:      n.metrics,
		Log:          n.log,
		Checks:       n.readinessChecks(),
		Logs:         n.Ledger,
		Shelf:        n.Registry,
		IsRegistry:   n.process.IsRegistry,
		Witness:      n.Witness.Handler(func(err error) { n.log.Warn("cannot cosign a checkpoint", "err", err) }),
		Looker:       lookerAPI{n.Images, n.ContentsReader},
		BriefStatus:  n.briefStatus,
		CacheDetails: n.Images.CacheDetails,
		Journal:      journalAPI{n},
		Sealer:       n.Sealer,
		Talk:         n.Talk,
		Judgements:   n.Rater,
		FullNames:    n.Rater,
		Claims:       n.Names,
		Comparer:     n.Comparer,
		Audience:     n.checkAudience,
		WebSeed:      n.Seeder,
		Trust:        trustAPI{n.Approver, n.Actions.People},
		Restored:     n.Signer.Restoration,
		Sync:         n.Publisher.Sync,
		ViaKeeper:    keeperAPI{n},
		KeptReleases: n.keptReleases,
		Unpublished:  n.unpublishedPushes,
		Backups:      n,
		LostBlobs:    n.missingBlobs,
		Limits:       n.apiLimits(),
		Statistics:   n.Notify,
		Savings:      n.Transfers.Savings,
		Site:         n.Site,
		Readmes:      n.Images,
		Fetches:      allFetches{n.Fetches, n.Starter, n.Names, n.Catalog},
		Mounts:       n.Starter,
		Preheating:   n.Preheater,
		Shares:       n.Sharer,
		News:         n.News,
		Top:          topImages{n.tally, n.Catalog},
		Stock:        stockAPI{n},
		Remover:      n.Collector,
		Events:       n.Notify.Handler(""), // the API's middleware checks the token
	}
	if n.online {
		options.Turn = n.awaitWebSeed
		options.Sticks = imageio.Sticks{Service: n.Sticks}
		options.Overview, options.Forecast = n.Overview.Overview, n.Overview.Forecast
	}
	return options
}
