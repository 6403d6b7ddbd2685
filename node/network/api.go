package network

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/actions"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// Routes connects each group of routes to its service, except the groups that concern the whole process.
func (n *Network) Routes() *httpapi.Mux {
	m := httpapi.NewMux(n.cfg.Version, n.log)

	m.Status(n.Status, n.briefStatus, n.Site)
	m.Monitoring(n.readinessChecks(), n.metrics)
	m.Backups(n, n.missingBlobs)
	m.Peers(n.Peers, n.ListPeers)

	m.Search(n.Actions.Images, n.ContentsReader.Discover)
	m.Contents(n.Images.Contents)
	m.Attachments(n.Images.Attachments)
	m.Readmes(n.Images)
	m.FullNames(n.Rater)
	m.Index(n.Catalog.RebuildIndex)
	m.Publish(n.Actions.Images.Publish, n.checkAudience)
	m.Shares(n.Sharer, n.checkAudience)
	m.Fetch(n.Fetch)
	m.Fetches(allFetches{n.Fetches, n.Starter, n.Names, n.Catalog})
	m.Preheating(n.Preheater)
	m.Verifier(verifierAPI{n.Verifier, n.Names})
	m.Comparer(n.Comparer)

	m.Stock(stockAPI{n})
	m.CacheDetails(n.Images.CacheDetails)
	m.Pins(n.Pinner, n.Actions.Images.Pin)
	m.Collector(n.Collector)
	m.RefLists(n.keptReleases, n.unpublishedPushes)
	m.Mounts(n.Starter)

	m.Repositories(n.Registry, n.process.IsRegistry)
	m.Pulls(n.Transfers, n.Site)
	m.Savings(n.Transfers.Savings, n.Site)
	m.Statistics(n.Notify)
	m.Events(n.Notify.Handler("")) // the API's middleware checks the token

	m.Signer(n.Signer)
	m.Keys(n.Actions.Keys)
	m.Restoration(n.Signer.Restoration.NobodyElse)
	m.Endorsements(n)
	m.Sync(n.Publisher.Sync)
	m.ViaKeeper(keeperAPI{n}, n.Actions.Logs)
	m.RegistryKeeper(n.Names.ChooseKeeper, n.Planner, n.Stages.Next)
	m.Claims(n.Names)
	m.Sealer(n.Sealer)
	m.Talk(n.Talk)
	m.Aliases(n.Actions.People, n.Catalog.Aliases)
	m.Trust(trustAPI{n.Approver, n.Actions.People})
	m.Judgements(n.Rater)

	m.Logs(n.Actions.Logs)
	m.Tiles(n.Ledger)
	m.Witnesses(n.Witnesses)
	m.Cosigner(n.Witness.Handler(func(err error) { n.log.Warn("cannot cosign a checkpoint", "err", err) }))
	m.Journal(journalAPI{n})
	m.News(n.News)
	m.Top(topImages{n.tally, n.Catalog})

	if !n.online {
		m.OfflineLimits()
		m.WebSeed(n.Seeder, httpapi.Unlimited)
		return m
	}
	m.Limits(limitsAPI{n})
	m.WebSeed(n.Seeder, n.awaitWebSeed)
	m.Sticks(imageio.Sticks{Service: n.Sticks})
	m.Overview(n.Overview)
	return m
}

// trustAPI implements [httpapi.Trust]. Trusting a person also sets her alias and fetches her log, which the Approver
// does not.
type trustAPI struct {
	*trustpolicy.Approver
	people *actions.People
}

func (t trustAPI) Trusted(ctx context.Context) (api.TrustStatus, error) { return t.people.Trusted(ctx) }

func (t trustAPI) Trust(ctx context.Context, req api.TrustRequest) (api.TrustStatus, error) {
	return t.people.Trust(ctx, req)
}

func (t trustAPI) TrustText(ctx context.Context) ([]byte, error) { return t.PolicyText(ctx) }
