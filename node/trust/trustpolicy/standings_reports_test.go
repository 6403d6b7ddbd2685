package trustpolicy

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Run reports cover only other authors' releases, have rounded day counts, and number at most 50.
func TestReports(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	publisher := authors(t, 1)[0]
	journal := made{digest.FromString("of another registry"): {Clean: 28}}
	w.deps.Journal = journal
	r := w.releases(publisher, "nginx", "1", 1)
	journal[r.Image.Digest] = runs.Days{Clean: 24, Bad: 2}
	got, err := w.Reports(t.Context())
	want := api.Reports{Next: ledger.ReportFrom(today).AddDate(0, 0, 28), Reports: []api.RanReport{{
		Author: string(publisher.ID), Repo: "nginx", Release: r.Seq, Digest: r.Image.Digest.String(),
		From: ledger.ReportFrom(today).AddDate(0, 0, -28), Days: 28, Bad: 1,
	}}}
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Errorf("%v (-want +got):\n%s", err, d)
	}
	for i := range MaxReports + 5 {
		r := w.releases(publisher, fmt.Sprint("app", i), "1", 10+i)
		journal[r.Image.Digest] = runs.Days{Clean: 7}
	}
	if got, err = w.Reports(t.Context()); err != nil || len(got.Reports) != MaxReports || got.Reports[0].Repo != "nginx" {
		t.Errorf("%d reports, %v", len(got.Reports), err)
	}
}

func TestRoundDays(t *testing.T) {
	t.Parallel()
	for days, want := range map[int]int{-1: 0, 0: 0, 1: 1, 2: 1, 3: 3, 4: 3, 6: 7, 10: 7, 11: 14, 20: 21, 25: 28, 28: 28, 90: 28} {
		if got := roundDays(days); got != want {
			t.Errorf("%d days are told as %d, want %d", days, got, want)
		}
	}
}
