package authorlog_test

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/people"
)

func TestScansHideNoProvenance(t *testing.T) {
	t.Parallel()
	const provenance, authors, scans = "https://slsa.dev/provenance/v1", 7, 17
	logs := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	rec := index.Record{Digest: digest.FromString("image")}
	for range authors {
		a, kind := authortest.NewAuthor(t), provenance
		for range 1 + scans {
			st := &ledger.Attest{Name: "app", Subject: rec.Digest, PredicateType: kind, Predicate: []byte(`{"a":1}`)}
			if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
				t.Fatal(err)
			}
			kind = "https://team.example/scan"
		}
		authortest.ImportLog(t, logs.Ledger, a)
		if _, err := logs.Catalog.IndexLog(t.Context(), a.ID, 0, 2+scans); err != nil {
			t.Fatal(err)
		}
		rec.Author = a.ID
	}
	got, err := logs.Catalog.OpinionsOf(rec, &people.Trust{})
	found := 0
	for _, a := range got.Attestations {
		if a.PredicateType == provenance || a.Entry == 1+scans {
			found++
		}
	}
	if err != nil || found != 2*authors || len(got.Attestations) != authorlog.MaxOpinions {
		t.Errorf("%d of %d are provenance or a last scan, want %d: %v", found, len(got.Attestations), 2*authors, err)
	}
}
