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
	n.handler = httpapi.Dispatch(n.apiRoutes(metrics), n.secondaries.handler, networksAPI{n.secondaries})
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

// apiRoutes connects each group of routes to its service.
func (n *Node) apiRoutes(metrics http.Handler) *httpapi.Mux {
	s := n.services
	m := httpapi.NewMux(n.cfg.Version, n.log)

	m.Status(s.Status, n.briefStatus, s.Site)
	m.Monitoring(n.readinessChecks(), metrics)
	m.Page(httpapi.Page{Files: web.Handler(), Token: func() string { return n.token }, URL: n.pageURL})
	m.Backups(n, n.missingBlobs)
	m.Networks(networksAPI{n.secondaries})
	m.Peers(s.Peers, s.ListPeers)

	m.Search(s.Actions.Images, s.ContentsReader.Discover)
	m.Contents(s.Images.Contents)
	m.Readmes(s.Images)
	m.FullNames(s.Rater)
	m.Index(s.Catalog.RebuildIndex)
	m.Publish(s.Actions.Images.Publish, n.checkAudience)
	m.Shares(s.Sharer, n.checkAudience)
	m.Fetch(s.Fetch)
	m.Fetches(allFetches{s.Fetches, s.Starter, s.Names, s.Catalog})
	m.Preheating(s.Preheater)
	m.Verifier(s.Verifier)
	m.Comparer(s.Comparer)

	m.Stock(stockAPI{n})
	m.CacheDetails(s.Images.CacheDetails)
	m.Pins(s.Pinner, s.Actions.Images.Pin)
	m.Collector(s.Collector)
	m.RefLists(n.keptReleases, n.unpublishedPushes)
	m.Blocks(blocksAPI{n})
	m.Loads(n.loads())
	m.Mounts(s.Starter)

	m.Repositories(n.registry, n.isRegistry)
	m.Pulls(s.Transfers, s.Site)
	m.Savings(s.Transfers.Savings, s.Site)
	m.Statistics(n.notify)
	m.Events(n.notify.Handler("")) // the API's middleware checks the token

	m.Signer(s.Signer)
	m.Keys(s.Actions.Keys)
	m.Restoration(s.Signer.Restoration.NobodyElse)
	m.Endorsements(s)
	m.Sync(s.Publisher.Sync)
	m.ViaKeeper(keeperAPI{s, n.registry}, s.Actions.Logs)
	m.Claims(s.Names)
	m.Sealer(s.Sealer)
	m.Talk(s.Talk)
	m.Aliases(s.Actions.People, s.Catalog.Aliases)
	m.Trust(trustAPI{s.Approver, s.Actions.People})
	m.Judgements(s.Rater)

	m.Logs(s.Actions.Logs)
	m.Tiles(n.ledger)
	m.Witnesses(s.Witnesses)
	m.Cosigner(n.witness.Handler(func(err error) { n.log.Warn("cannot cosign a checkpoint", "err", err) }))
	m.Journal(journalAPI{n})
	m.News(s.News)
	m.Top(topImages{n.tally, s.Catalog})

	if n.pushListener != nil {
		m.PushListener(n.pushListener.Open)
	}
	if !n.online {
		m.OfflineLimits()
		m.WebSeed(s.Seeder, httpapi.Unlimited)
		return m
	}
	m.Limits(limitsAPI{n})
	m.WebSeed(s.Seeder, n.awaitWebSeed)
	m.Sticks(imageio.Sticks{Service: s.Sticks})
	m.Overview(s.Overview)
	m.Stop(n.stopSignal.trigger)
	return m
}
