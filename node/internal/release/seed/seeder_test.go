package seed

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/internal/nodetest"
)

func newTestSeeder(t testing.TB, l *authorlogtest.Logs) *Seeder {
	t.Helper()
	s, err := NewSeeder(SeederConfig{}, SeederDeps{
		Me:        l.Me,
		Store:     l.Store,
		Blobs:     l.Blobs,
		Origins:   l.Transfers.Origins,
		Ledger:    l.Ledger,
		Validator: l.Validator,
		Catalog:   l.Catalog,
	}, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
