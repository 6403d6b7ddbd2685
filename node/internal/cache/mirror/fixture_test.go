package mirror

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/internal/nodetest"
	"github.com/dockchains/dockchain/node/internal/release/images"
	"github.com/dockchains/dockchain/node/internal/storage/contentstore"
)

// fixture holds the services of an offline node.
type fixture struct {
	*authorlogtest.Logs
	Puller *Puller
	Sharer *Sharer
}

func newFixture(t testing.TB) fixture {
	t.Helper()
	l := authorlogtest.Open(t, nodetest.OpenStores(t), authorlogtest.Config{})
	log := nodetest.DiscardLogger
	seeder, err := images.NewSeeder(images.SeederConfig{}, images.SeederDeps{
		Me:        l.Me,
		Store:     l.Store,
		Blobs:     l.Blobs,
		Ledger:    l.Ledger,
		Validator: l.Validator,
		Catalog:   l.Catalog,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	grants := NewGrants(GrantsDeps{
		Store:  l.Store,
		Blobs:  l.Blobs,
		Blocks: l.Validator.Blocks,
		Seeder: seeder,
	}, log)
	layers := contentstore.NewOverlay("", l.Blobs, nil, log)
	site, err := NewSite(Config{}, SiteDeps{
		Store:     l.Store,
		Blobs:     l.Blobs,
		Layers:    layers,
		Ledger:    l.Ledger,
		Transfers: l.Transfers,
		Seeder:    seeder,
		Grants:    grants,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	puller := NewPuller(PullerDeps{
		Me:         l.Me,
		Store:      l.Store,
		Blobs:      l.Blobs,
		Layers:     layers,
		Ledger:     l.Ledger,
		Index:      l.Index,
		Peers:      l.Peers,
		Transfers:  l.Transfers,
		Catalog:    l.Catalog,
		Seeder:     seeder,
		Grants:     grants,
		Site:       site,
		Answers:    LoadAnswers(l.Store.Upstream(), time.Now, log),
		Waivers:    site.deps.Waivers,
		Restricted: new(access.Repositories),
	}, log)
	return fixture{l, puller, NewSharer(SharerDeps{
		Me:        l.Me,
		Store:     l.Store,
		Blobs:     l.Blobs,
		Layers:    layers,
		Ledger:    l.Ledger,
		Transfers: l.Transfers,
		Catalog:   l.Catalog,
		Signer:    l.Signer,
		Seeder:    seeder,
		Grants:    grants,
		Puller:    puller,
	}, log)}
}

var (
	local        = access.As(access.Local)
	publicOrigin = access.Origin{Source: access.FromRegistry, Scope: access.Public, Repository: "registry.example/app"}
)
