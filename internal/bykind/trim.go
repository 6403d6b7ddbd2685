// Package bykind shortens lists so that many items of one kind do not displace the few of another.
package bykind

// Trim drops the oldest item of the heaviest kind until the weights add up to at most limit. Of equally heavy kinds,
// the one with the oldest item loses. Both all and the result have the oldest item first, and all is not modified.
func Trim[T any](all []T, limit int64, describe func(T) (kind string, weight int64)) []T {
	type group struct {
		items  []int // indexes into all
		weight int64
	}
	var groups []*group
	var total int64
	byKind := map[string]*group{}
	for i, item := range all {
		kind, weight := describe(item)
		g := byKind[kind]
		if g == nil {
			g = &group{}
			byKind[kind], groups = g, append(groups, g)
		}
		g.items, g.weight, total = append(g.items, i), g.weight+max(weight, 0), total+max(weight, 0)
	}
	dropped := make([]bool, len(all))
	for total > max(limit, 0) {
		top := groups[0]
		for _, g := range groups {
			if g.weight > top.weight || (g.weight == top.weight && g.weight > 0 && g.items[0] < top.items[0]) {
				top = g
			}
		}
		_, weight := describe(all[top.items[0]])
		dropped[top.items[0]] = true
		top.items, top.weight, total = top.items[1:], top.weight-max(weight, 0), total-max(weight, 0)
	}
	kept := all[:0:0]
	for i, item := range all {
		if !dropped[i] {
			kept = append(kept, item)
		}
	}
	return kept
}
