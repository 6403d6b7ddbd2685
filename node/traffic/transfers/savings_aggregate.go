package transfers

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// MergeRows sums rows with the same registry and day. It sorts the result by newest day, then by most pulls.
func MergeRows(rows []api.RegistryFigures) []api.RegistryFigures {
	sums := map[statsKey]api.PullFigures{}
	for _, r := range rows {
		at := statsKey{r.Day, r.Registry}
		sum := sums[at]
		sum.Add(r.PullFigures)
		sums[at] = sum
	}
	return sortedRows(sums)
}

func sortedRows(sums map[statsKey]api.PullFigures) []api.RegistryFigures {
	rows := make([]api.RegistryFigures, 0, len(sums))
	for at, f := range sums {
		rows = append(rows, api.RegistryFigures{Registry: at.registry, Day: at.day, PullFigures: f})
	}
	slices.SortFunc(rows, func(x, y api.RegistryFigures) int {
		return cmp.Or(cmp.Compare(y.Day, x.Day), cmp.Compare(y.Pulls, x.Pulls), cmp.Compare(x.Registry, y.Registry))
	})
	return rows
}

// CollapseRows shortens per-registry statistics by merging the registries with the fewest pulls into rows labelled
// OthersLabel. It returns at most limit rows, or two rows per day if that is more.
func CollapseRows(rows []api.RegistryFigures, limit int) []api.RegistryFigures {
	if len(rows) <= limit {
		return rows
	}
	days, pulls := map[string]bool{}, map[string]int64{}
	for _, r := range rows {
		days[r.Day] = true
		pulls[r.Registry] += r.Pulls
	}
	named := make([]string, 0, len(pulls))
	for registry := range pulls {
		named = append(named, registry)
	}
	slices.SortFunc(named, func(a, b string) int { return cmp.Or(cmp.Compare(pulls[b], pulls[a]), cmp.Compare(a, b)) })
	named = named[:min(len(named), max(limit/len(days)-1, 1))]
	rows = slices.Clone(rows)
	for i := range rows {
		if !slices.Contains(named, rows[i].Registry) {
			rows[i].Registry = OthersLabel
		}
	}
	return MergeRows(rows)
}
