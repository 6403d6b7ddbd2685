package node

import (
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/serve/web"
)

// openRegistry builds the OCI registry.
func (n *Node) openRegistry() error {
	cfg := n.cfg.Door
	cfg.Prefix = n.prefix()
	cfg.Blobs = n.blobs
	cfg.Bucket = n.store.Registry()
	adapter := registryAdapter{n.services}
	cfg.Authors = adapter
	cfg.Pulls = n.services.Pulls
	cfg.Blocks = n.services.Pulls
	cfg.Lists = adapter
	cfg.Counter = adapter
	cfg.TagsWarning = n.services.Catalog.TagsWarning
	cfg.Requesters = requesterAdapter{n.services.Puller, n}
	cfg.Referrers = adapter
	cfg.AwaitPublish = n.ciKey != nil
	cfg.Gateway = n.cfg.gateway()
	cfg.Releases = ownReleases{n.services.Publisher, n.services.Fetcher, n.services.Signer, n.me.ID, n.online}
	cfg.Audience = n.checkPushAudience
	n.warnOfRefusedPushes()
	cfg.Observer = n.notify
	cfg.Sockets = n.cfg.Sockets
	cfg.IsOwn = n.isRegistry
	cfg.Now = n.cfg.Now
	cfg.Log = n.log
	if n.primary == nil {
		cfg.Further = func(name string) (http.Handler, error) { return n.secondaries.registry(name) }
	}
	if cfg.Uploads.Now == nil {
		cfg.Uploads.Now = n.safeNow
	}
	logins, err := n.cfg.loginPolicy()
	if err != nil {
		return err
	}
	if logins != nil {
		cfg.Guests = logins
	}
	cfg.AboutToServe = n.services.Waivers.IsDeciding
	if n.registry, err = registry.New(cfg); err != nil {
		return fmt.Errorf("opening the registry: %w", err)
	}
	return n.checkGatewayNames(cfg.Gateway)
}

// openHandlers builds the API, connects peers to the services, and binds the HTTP listeners.
func (n *Node) openHandlers() error {
	n.openPushListener()
	metrics := n.metrics()
	options := n.apiOptions()
	options.Metrics = metrics
	n.handler = httpapi.Handler(apiBackend(n.services), options)
	if !n.online {
		return nil
	}
	n.registerHandlers()
	if n.primary != nil {
		return nil
	}
	if err := n.openAPI(); err != nil {
		return err
	}
	return n.openMetrics(metrics)
}

// apiOptions connects each group of routes to its service.
func (n *Node) apiOptions() httpapi.Options {
	s := n.services
	options := httpapi.Options{
		Version:      n.cfg.Version,
		Log:          n.log,
		Checks:       n.readinessChecks(),
		Logs:         n.ledger,
		Shelf:        n.registry,
		IsRegistry:   n.isRegistry,
		Witness:      n.witness.Handler(func(err error) { n.log.Warn("cannot cosign a checkpoint", "err", err) }),
		Page:         &httpapi.Page{Files: web.Handler(), Token: func() string { return n.token }, URL: n.pageURL},
		Looker:       lookerAPI{s.Images, s.ContentsReader},
		BriefStatus:  n.briefStatus,
		CacheDetails: s.Images.CacheDetails,
		Journal:      journalAPI{n},
		Sealer:       s.Sealer,
		Talk:         s.Talk,
		Judgements:   s.Rater,
		FullNames:    s.Rater,
		Claims:       s.Names,
		Blocks:       blocksAPI{n},
		Comparer:     s.Comparer,
		Networks:     networksAPI{n.secondaries},
		MemberImages: networksAPI{n.secondaries},
		Locator:      networksAPI{n.secondaries},
		Further:      n.secondaries.handler,
		Audience:     n.checkAudience,
		WebSeed:      s.Seeder,
		Trust:        trustAPI{s.Approver, s.Actions.People},
		Restored:     s.Signer.Restoration,
		Sync:         s.Publisher.Sync,
		ViaKeeper:    keeperAPI{s, n.registry},
		KeptReleases: n.keptReleases,
		Unpublished:  n.unpublishedPushes,
		Backups:      n,
		LostBlobs:    n.missingBlobs,
		Stop:         n.stopSignal.stopper(n.online),
		Limits:       n.apiLimits(),
		Statistics:   n.notify,
		Savings:      s.Transfers.Savings,
		Site:         s.Site,
		Readmes:      s.Images,
		Fetches:      allFetches{s.Fetches, s.Starter, s.Names, s.Catalog},
		Mounts:       s.Starter,
		Preheating:   s.Preheater,
		Loads:        n.loads(),
		Shares:       s.Sharer,
		News:         s.News,
		Top:          topImages{n.tally, s.Catalog},
		Stock:        stockAPI{n},
		Remover:      s.Collector,
		Events:       n.notify.Handler(""), // the API's middleware checks the token
	}
	if n.pushListener != nil {
		options.OpenPushListener = n.pushListener.Open
	}
	if n.online {
		options.Turn = n.awaitWebSeed
		options.Sticks = imageio.Sticks{Service: s.Sticks}
		options.Overview, options.Forecast = s.Overview.Overview, s.Overview.Forecast
	}
	return options
}
