package index

import (
	"cmp"
	"slices"
)

// candidate is a matching document with its sort keys.
type candidate struct {
	doc      docAddress
	repo     repoHash
	sortBits uint16
	score    float64
	tie      uint64
}

// resultKey is equal for candidates that make the same search result.
type resultKey struct {
	doc  docAddress
	repo repoHash
}

func (c *candidate) key(grouped bool) resultKey {
	if grouped {
		return resultKey{repo: c.repo}
	}
	return resultKey{doc: c.doc}
}

// topCollector keeps the best candidates, one for each result.
type topCollector struct {
	size    int
	grouped bool
	exclude map[resultKey]bool // the results of higher tiers

	top  []candidate
	full bool // top[:size] is sorted, so a candidate must beat the last of these
	err  error

	compared [repoSlots]repoOrder // caches compareRepos
	added    [repoSlots]repoRank  // recent candidates of a grouped search
}

// repoRank is a candidate without its document.
type repoRank struct {
	repo     repoHash
	sortBits uint16
	score    float64
	tie      uint64
}

func (t *topCollector) add(c *candidate) {
	if t.grouped { // most tags of a repository rank the same
		last, rank := &t.added[c.repo.slot()], repoRank{c.repo, c.sortBits, c.score, c.tie}
		if *last == rank {
			return
		}
		*last = rank
	}
	if (t.full && t.compare(c, &t.top[t.size-1]) > 0) || t.exclude[c.key(t.grouped)] {
		return
	}
	if t.top = append(t.top, *c); len(t.top) >= 2*t.size {
		t.prune()
	}
}

// prune sorts the candidates, and drops those that are not needed.
func (t *topCollector) prune() {
	slices.SortFunc(t.top, func(a, b candidate) int { return t.compare(&a, &b) })
	seen := make(map[resultKey]bool, t.size)
	kept := t.top[:0]
	for _, c := range t.top {
		if key := c.key(t.grouped); len(kept) < t.size && !seen[key] {
			seen[key] = true
			kept = append(kept, c)
		}
	}
	t.top, t.full = kept, len(kept) == t.size
}

// sorted returns the best candidates, best first.
func (t *topCollector) sorted() ([]candidate, error) {
	t.prune()
	return t.top, t.err
}

func (t *topCollector) compare(a, b *candidate) int {
	switch {
	case a.sortBits != b.sortBits:
		return cmp.Compare(b.sortBits, a.sortBits)
	case a.score != b.score:
		return cmp.Compare(b.score, a.score)
	case a.tie != b.tie:
		return cmp.Compare(a.tie, b.tie)
	case a.repo != b.repo:
		return t.compareRepos(a, b)
	case t.grouped:
		return 0
	}
	order, err := compareTags(a.doc, b.doc)
	if err != nil {
		t.err = err
	}
	return order
}

// repoOrder is the result of comparing the names of two repositories.
type repoOrder struct {
	a, b  repoHash
	order int
}

// compareRepos orders candidates of different repositories by name.
func (t *topCollector) compareRepos(a, b *candidate) int {
	last := &t.compared[(a.repo + b.repo>>1).slot()]
	if last.a != a.repo || last.b != b.repo {
		order, err := compareIDs(a.doc, b.doc)
		*last, t.err = repoOrder{a.repo, b.repo, order}, cmp.Or(t.err, err)
	}
	return last.order
}
