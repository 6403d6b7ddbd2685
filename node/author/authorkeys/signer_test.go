package authorkeys_test

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestRecoverEndsWithFreshKeys(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name        string
		revocations int
	}{
		{"one commit", 2},
		{"more than fits one commit", 1001},
	} {
		t.Run(tt.name, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			stores := authortest.OpenStores(t)
			me, err := authorkeys.In(t.TempDir()).Open(t.Context(), "public", 0, stores.Ledger)
			check(err)
			stores.Me = &me
			s := authorlogtest.Open(t, stores, authorlogtest.Config{})
			revoke := ledger.Draft{Statement: &ledger.Revoke{Repo: "app", Tag: "1"}, Keys: []ledger.Key{me.Key}}
			_, err = stores.Ledger.AppendAll(t.Context(), me.ID, slices.Repeat([]ledger.Draft{revoke}, tt.revocations))
			check(err)
			from, size := uint64(1), uint64(1+tt.revocations)
			_, err = s.Catalog.IndexLog(t.Context(), me.ID, 0, size)
			check(err)

			before, err := s.Signer.RecoverKeys(t.Context(), api.RecoverRequest{VoidFrom: &from, DryRun: true})
			check(err)
			if before.Size != size || len(before.Protective) != tt.revocations {
				t.Errorf("after a dry run: %d entries, %d protective", before.Size, len(before.Protective))
			}
			after, err := s.Signer.RecoverKeys(t.Context(), api.RecoverRequest{VoidFrom: &from})
			check(err)
			if want := size + 2 + uint64(tt.revocations); after.Size != want || !after.CanSign {
				t.Errorf("got %d entries, want %d; can sign: %t", after.Size, want, after.CanSign)
			}
			for _, key := range slices.Concat(after.Keys, after.Next) {
				if key == before.Keys[0] || key == before.Next[0] {
					t.Errorf("earlier copies have the key %s", key)
				}
			}
		})
	}
}
