package index

import (
	"context"
	"errors"
	"testing"

	"github.com/blevesearch/bleve/v2"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// Every tier has the matches and relative scores that Bleve's own searchers compute.
func TestTiersAgreeWithBleve(t *testing.T) {
	both(t, func(t *testing.T, x *Index) {
		fillMixed(t, x)
		apply(t, x, corpus(scanBatch)...)
		for _, text := range []string{"nginx", "ngnix", "data", "web server python", "databse toool", "cli cli 1 unknown"} {
			words := splitWords(text)
			for i, tier := range append(tiers(text), partialTiers(words, 0, 1)...) {
				want, got := bleveScores(t, x, tier), tierScores(t, x, tier, words)
				if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-12, 0)); diff != "" {
					t.Errorf("%q, tier %d (-want +got):\n%s", text, i, diff)
				}
			}
		}
	})
}

func bleveScores(t *testing.T, x *Index, tier tier) map[string]float64 {
	t.Helper()
	res, err := x.run(t.Context(), bleve.NewSearchRequestOptions(tier.q, 2*scanBatch, 0, false))
	if err != nil {
		t.Fatal(err)
	}
	scores := map[string]float64{}
	for _, hit := range res.Hits {
		if scores[hit.ID] = 0; tier.scored {
			scores[hit.ID] = hit.Score / res.MaxScore
		}
	}
	return scores
}

func tierScores(t *testing.T, x *Index, tier tier, words []string) map[string]float64 {
	t.Helper()
	weights, err := x.weigh(words)
	if err != nil {
		t.Fatal(err)
	}
	scores := map[string]float64{}
	err = x.view(func(r *reader) error {
		set, err := r.match(t.Context(), tier.q, nil)
		if err != nil {
			return err
		}
		s := searcher{query: Query{Limit: set.len()}, total: set.len(), weights: weights}
		all, highest, err := s.collect(t.Context(), r, tier, set)
		for _, c := range all {
			id, err := c.doc.id()
			if err != nil {
				return err
			}
			if scores[string(id)] = 0; tier.scored {
				scores[string(id)] = c.score / highest
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return scores
}

func TestScanStopsWhenCancelled(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	fillMixed(t, x)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	batches := 0
	err := x.view(func(r *reader) error {
		set, err := r.match(ctx, exact(fieldKind, kindSearchable), nil)
		if err != nil {
			return err
		}
		return r.scan(ctx, set, func(*segmentReader, *segmentRanks, []uint32) error {
			batches++
			cancel()
			return nil
		})
	})
	if !errors.Is(err, context.Canceled) || batches != 1 {
		t.Errorf("error %v after %d batches", err, batches)
	}
}
