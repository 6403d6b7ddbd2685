package transfers

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// CollapseRows reduces the number of rows and preserves each day's totals.
func TestCollapseRows(t *testing.T) {
	t.Parallel()
	var rows []api.RegistryFigures
	for day := range 30 {
		for r := range 100 {
			rows = append(rows, api.RegistryFigures{Registry: fmt.Sprintf("r%d.example", r), Day: fmt.Sprintf("2026-12-%02d", day+1), PullFigures: api.PullFigures{Pulls: int64(r)}})
		}
	}
	folded := CollapseRows(rows, 300)
	if len(folded) > 300 || len(folded) < 200 {
		t.Errorf("%d rows", len(folded))
	}
	sums := map[string]int64{}
	for _, r := range folded {
		sums[r.Day] += r.Pulls
	}
	for day, sum := range sums {
		if sum != 99*100/2 {
			t.Errorf("%d pulls on %s", sum, day)
		}
	}
	if folded[0].Registry != OthersLabel || folded[1].Registry != "r99.example" || len(sums) != 30 {
		t.Errorf("it begins with %+v, of %d days", folded[:2], len(sums))
	}
	if same := CollapseRows(rows[:5], 5); len(same) != 5 || same[4].Registry != "r4.example" {
		t.Errorf("what fits becomes %+v", same)
	}
}
