package index

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/internal/tags"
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
}

func (t *topCollector) add(c *candidate) {
	if t.full && t.compare(c, &t.top[t.size-1]) > 0 || t.exclude[c.key(t.grouped)] {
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
	case t.grouped && a.repo == b.repo:
		return 0
	}
	idA, errA := a.doc.id()
	idB, errB := b.doc.id()
	t.err = cmp.Or(t.err, errA, errB)
	if a.repo != b.repo {
		return bytes.Compare(idA, idB)
	}
	if order := tags.Compare(tagOf(idB), tagOf(idA)); order != 0 {
		return order
	}
	if _, isShared := sharedNameOf(idA); isShared {
		return bytes.Compare(idA, idB)
	}
	indexA, errA := a.doc.logIndex()
	indexB, errB := b.doc.logIndex()
	t.err = cmp.Or(t.err, errA, errB)
	return cmp.Or(cmp.Compare(indexB, indexA), bytes.Compare(idA, idB))
}

func tagOf(id []byte) string { return string(id[bytes.LastIndexByte(id, ':')+1:]) }
