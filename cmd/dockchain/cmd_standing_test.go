package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

func TestStandingColumn(t *testing.T) {
	t.Parallel()
	one, other := api.Found{Ref: "alice/nginx:1", Standing: &runs.Standing{Score: 80, People: 4}}, api.Found{Ref: "bob/nginx:1"}
	u := &ui{}
	v := searchView(u, []api.Found{one, other})
	if v.header[1] != "STANDING" || v.rows[0][1] != "80  4 people" || v.rows[1][1] != "-" || len(v.rows[1]) != len(v.header) {
		t.Errorf("%q, %q", v.header, v.rows)
	}
	if v = searchView(u, []api.Found{other}); len(v.header) != 7 || len(v.rows[0]) != 7 {
		t.Errorf("where nobody counts: %q", v.header)
	}
}

// An upstream repository has no author, so its standing lists each person's contribution instead.
func TestUpstreamStanding(t *testing.T) {
	t.Parallel()
	s := api.Standings{Repositories: []api.RepositoryStanding{{Ref: "docker.io/library/postgres", Standing: runs.Standing{Score: 33, People: 1, Said: []runs.RanSaid{{Who: "ann", Weight: 1, Endorsed: true}}}}}}
	v := authorStandingView(newUI(t.Output(), t.Output()), s, "postgres")
	if d := cmp.Diff([]string{"", "standing 33 of 100, based on 1 person:", "  ann  signed it"}, v.lines); d != "" || v.rows[0][0] != "docker.io/library/postgres" || v.rows[0][1] != "33  1 person" {
		t.Errorf("%q, (-want +got):\n%s", v.rows, d)
	}
}

// Usage reports for upstream images show the image name and no release entry.
func TestUpstreamReports(t *testing.T) {
	t.Parallel()
	v := reportsView(api.Reports{Reports: []api.RanReport{{Repo: "docker.io/library/postgres", Days: 7}, {Author: "bafk", Repo: "nginx", Release: 3}}})
	if v.rows[0][0] != "docker.io/library/postgres" || v.rows[0][2] != "-" || v.rows[1][0] != "bafk/nginx" || v.rows[1][2] != "entry 3" {
		t.Errorf("%q", v.rows)
	}
}

func TestCountedWithoutALog(t *testing.T) {
	t.Parallel()
	v := countedView(api.Standings{People: []api.Counted{{Who: "ann", Weight: 1, Authors: []string{"bafk"}}, {Who: "bob"}}})
	if v.rows[0][2] != "you trust them" || v.rows[1][1] != "0%" || !strings.Contains(v.rows[1][2], "dockchain trust add bob AUTHOR") {
		t.Errorf("%q", v.rows)
	}
}

func TestStandingLines(t *testing.T) {
	t.Parallel()
	s := &runs.Standing{Score: 73, People: 3, Said: []runs.RanSaid{
		{Who: "ann", Weight: 1}, {Who: "cyd", Weight: 1, Endorsed: true}, {Who: "dan", Weight: 0.25, VouchedBy: []string{"cyd"}},
	}}
	s.Said[0].Clean, s.Said[0].Bad, s.Said[0].Endorsed, s.Said[2].Clean = 55, 1, true, 1
	want := []string{
		"standing 73 of 100, based on 3 people:",
		"  ann  ran it on 56 days, 1 of them bad; signed it",
		"  cyd  signed it",
		"  dan  ran it on 1 day; counts 25%, as cyd trusts their judgement",
		"all images of this author: standing 50, based on 1 person",
	}
	if d := cmp.Diff(want, standingLines(newUI(t.Output(), t.Output()), s, &runs.Standing{Score: 50, People: 1})); d != "" {
		t.Error(d)
	}
	if got := standingLines(nil, nil, nil); got != nil {
		t.Errorf("of none: %q", got)
	}
}
