package transfers

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/p2p/swarm"
)

// maxRanges limits a rangeSet. Beyond it, its first two ranges are joined.
const maxRanges = 64

// A rangeSet is a sorted list of byte ranges that do not touch each other.
type rangeSet []swarm.Extent

// add adds e, and returns how many of its bytes are new.
func (s *rangeSet) add(e swarm.Extent) (added int64) {
	if e.To <= e.From {
		return 0
	}
	all := slices.DeleteFunc(*s, func(old swarm.Extent) bool {
		touches := old.From <= e.To && e.From <= old.To
		if touches {
			e.From, e.To, added = min(e.From, old.From), max(e.To, old.To), added-(old.To-old.From)
		}
		return touches
	})
	all = append(all, e)
	slices.SortFunc(all, func(a, b swarm.Extent) int { return cmp.Compare(a.From, b.From) })
	if len(all) > maxRanges {
		all[1].From = all[0].From
		all = all[1:]
	}
	*s = all
	return added + e.To - e.From
}

// covers reports whether s has every byte of other.
func (s rangeSet) covers(other rangeSet) bool {
	for _, e := range other {
		if !slices.ContainsFunc(s, func(have swarm.Extent) bool { return have.From <= e.From && e.To <= have.To }) {
			return false
		}
	}
	return true
}
