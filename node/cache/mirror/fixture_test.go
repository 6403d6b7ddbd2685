package mirror

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/upstream"
)

// fixture holds the services of an offline node.
type fixture struct {
	*authorlogtest.Logs
	Puller *Puller
}

func newFixture(t testing.TB) fixture {
	t.Helper()
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	log := authortest.DiscardLogger
	seeder := seedtest.NewSeeder(t, l)
	index := pulled.NewIndex(pulled.Deps{
		Store:       l.Store,
		Blobs:       l.Blobs,
		Blocks:      l.Validator.Blocks,
		Content:     seeder.Content,
		Gates:       seeder.Gates,
		LocalImages: seeder.LocalImages,
	}, log)
	layers := contentstore.NewOverlay("", l.Blobs, nil, log)
	neighbours, err := site.New(site.Config{}, site.Deps{
		Net:         offline.Network{},
		SiteNetwork: offline.Network{},
		Store:       l.Store,
		Blobs:       l.Blobs,
		Layers:      layers,
		Ledger:      l.Ledger,
		Transfers:   l.Transfers,
		Content:     seeder.Content,
		Pulled:      index,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	answers, restricted := tags.LoadAnswers(l.Store.Upstream(), time.Now, log), new(access.Repositories)
	client := NewClient(ClientDeps{Restricted: restricted, Origins: l.Transfers.Origins, Pulled: index, Answers: answers})
	puller := NewPuller(PullerDeps{
		Net:       offline.Network{},
		Swarm:     offline.Swarm{},
		Me:        l.Me,
		Store:     l.Store,
		Blobs:     l.Blobs,
		Layers:    layers,
		Ledger:    l.Ledger,
		Index:     l.Index,
		Peers:     l.Peers,
		Transfers: l.Transfers,
		Catalog:   l.Catalog,
		Content:   seeder.Content,
		Gates:     seeder.Gates,
		Pulled:    index,
		Site:      neighbours,
		Answers:   answers,
		Client:    client,
		Tags: tags.NewResolver(tags.Deps{
			Net:       offline.Network{},
			Transfers: l.Transfers, Answers: answers, Restricted: restricted, Source: client,
		}, log),
		Waivers:    tags.NewWaivers(nil, tags.WaiversDeps{}),
		Restricted: restricted,
	}, log)
	return fixture{l, puller}
}

var local = access.As(access.Local)

func (p *Puller) goOnline(c *upstream.Client) {
	p.deps.Registries = access.RegistriesOf(c)
	p.deps.Client.deps.Registries = p.deps.Registries
}
