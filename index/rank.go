package index

import (
	"context"
	"errors"
	"fmt"
)

// Rank merges the hits of several indexes. It returns those that match q, ordered and scored as by [Index.Search], with
// this index's preferred authors, standings and word frequencies. It ignores q's offset and limit. The words of partial
// matches weigh by their rarity among the hits.
//
// Of several releases of one tag, only the latest counts. If q.Group is set, each repository has one hit, whose
// OtherTags is the largest number known. Rank does not verify the hits, and does not add them to the index.
func (index *Index) Rank(ctx context.Context, q Query, hits []Hit) ([]Hit, error) {
	q.Offset, q.Limit = 0, 0
	q, words, err := q.read()
	if err != nil {
		return nil, err
	}
	scratch, err := index.scratchWith(hits)
	if err != nil {
		return nil, fmt.Errorf("ranking: %w", err)
	}
	defer scratch.Close()
	q.Limit = len(hits)
	ranked, _, err := index.search(ctx, scratch, q, words)
	if err != nil {
		return nil, fmt.Errorf("ranking: %w", err)
	}
	if q.Group {
		others := map[Repo]int{}
		for _, h := range hits {
			repo := Repo{h.Author, h.Repo}
			others[repo] = max(others[repo], h.OtherTags)
		}
		for i, h := range ranked {
			ranked[i].OtherTags = max(h.OtherTags, others[Repo{h.Author, h.Repo}])
		}
	}
	return ranked, nil
}

// scratchWith returns an in-memory index of hits, with the sort keys that they would have in this one.
func (index *Index) scratchWith(hits []Hit) (*Index, error) {
	docs, err := index.documentsOf(hits)
	if err != nil {
		return nil, err
	}
	scratch, err := Create("", index.log)
	if err != nil {
		return nil, err
	}
	scratch.preferredSet.Store(index.preferredSet.Load())
	scratch.standings.Store(index.standings.Load())
	scratch.ranks.Store(&rankCache{cipher: index.ranks.Load().cipher})
	if err := scratch.write(docs); err != nil {
		return nil, errors.Join(err, scratch.Close())
	}
	return scratch, nil
}

func (index *Index) documentsOf(hits []Hit) (*changeSet, error) {
	index.mu.RLock()
	defer index.mu.RUnlock()
	c := newChangeSet()
	for _, h := range hits {
		if h.Author == "" {
			if err := index.keepName(c, h.Ref()); err != nil {
				return nil, err
			}
			continue
		}
		id := releaseID(h.Ref())
		if other, ok := c.newest[id]; !ok || other.Index < h.Index {
			c.newest[id] = h.Record
		}
	}
	return c, nil
}
