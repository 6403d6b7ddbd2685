package seed

import (
	"testing"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/offline"
)

// testServices has the services of package seed.
type testServices struct {
	Inventory *Inventory
	*Content
	*Gates
	*LocalImages
	*Tars
	*Seeder
}

// newTestSeeder returns the services on l's stores.
func newTestSeeder(t testing.TB, l *authorlogtest.Logs) (s testServices) {
	t.Helper()
	var err error
	s.Inventory = NewInventory()
	s.Content = NewContent(ContentDeps{
		Store: l.Store,
		Blobs: l.Blobs,
	}, authortest.DiscardLogger)
	s.Gates = NewGates(GatesDeps{
		Store:     l.Store,
		Blobs:     l.Blobs,
		Origins:   l.Transfers.Origins,
		Validator: l.Validator,
		Catalog:   l.Catalog,
		Inventory: s.Inventory,
		Content:   s.Content,
	})
	s.LocalImages, err = OpenLocalImages(LocalImagesDeps{
		Store:     l.Store,
		Blobs:     l.Blobs,
		Inventory: s.Inventory,
		Content:   s.Content,
		Gates:     s.Gates,
	}, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	s.Tars = NewTars(t.TempDir(), TarsDeps{
		Blobs: l.Blobs,
	})
	s.Seeder = NewSeeder(Links{}, SeederDeps{
		Me:          l.Me,
		Store:       l.Store,
		Blobs:       l.Blobs,
		Ledger:      l.Ledger,
		Net:         offline.Network{},
		Swarm:       offline.Swarm{},
		Syncer:      l.Syncer,
		Validator:   l.Validator,
		Catalog:     l.Catalog,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
	}, authortest.DiscardLogger)
	return s
}
