package reputation

import (
	"cmp"
	"math"
	"slices"
)

// evict forgets peers or authors, as k selects, until an eighth of the MaxSubjects slots is free. Evicting in batches
// amortizes the sorting.
//
// Entries with negative scores form one group, and the rest another. The larger group loses the entries closest to
// zero. A flood of throwaway identities therefore displaces only other newcomers, not known offenders or reliable
// peers.
func (b *Book) evict(k Kind) {
	shelf := b.byKind[k]
	now := b.now()
	type member struct {
		id    string
		score float64
		at    int64
	}
	var camps [2][]member // 0: good or neutral, 1: bad
	for id, h := range shelf {
		seen := h.at // last access, read before decay overwrites it
		h.decay(now, b.cfg.HalfLife)
		m := member{id: id, score: h.score(), at: seen}
		if m.score < 0 {
			camps[1] = append(camps[1], m)
		} else {
			camps[0] = append(camps[0], m)
		}
	}
	for _, camp := range camps {
		slices.SortFunc(camp, func(x, y member) int { // farthest from neutral first
			return cmp.Or(cmp.Compare(math.Abs(y.score), math.Abs(x.score)),
				cmp.Compare(y.at, x.at), cmp.Compare(x.id, y.id))
		})
	}
	for keep := b.cfg.MaxSubjects - b.cfg.MaxSubjects/8; len(shelf) > keep; {
		from := 0
		if len(camps[1]) > len(camps[0]) {
			from = 1
		}
		last := len(camps[from]) - 1
		id := camps[from][last].id
		camps[from] = camps[from][:last]
		delete(shelf, id)
		b.dirty[Subject{k, id}] = struct{}{}
	}
}
