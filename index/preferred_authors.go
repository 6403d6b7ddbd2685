package index

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// preferredKey is the key in Bleve's internal storage for the authors last passed to [Index.Prefer], as JSON. The
// documents' stored sort keys reflect that set.
var preferredKey = []byte("dockchain/preferred")

// Prefer sets the authors that the user trusts. Images that they publish or share rank first among search results that
// match equally well. The set is persisted, and only affected documents are rewritten.
func (index *Index) Prefer(authors []ledger.AuthorID) error {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	index.mu.RLock()
	defer index.mu.RUnlock()
	was, now := index.preferredSet.Load(), map[ledger.AuthorID]bool{}
	for _, a := range authors {
		now[a] = true
	}
	if maps.Equal(*was, now) {
		return nil
	}
	index.preferredSet.Store(&now)
	err := index.reindexPreferred(*was, now)
	if err == nil {
		err = index.savePreferred()
	}
	if err != nil {
		index.preferredSet.Store(was)
		return fmt.Errorf("ranking again in the index: %w", err)
	}
	return nil
}

// reindexPreferred rewrites the search documents of authors whom the user has started or stopped trusting. was and now
// are the old and new sets of trusted authors.
func (index *Index) reindexPreferred(was, now map[ledger.AuthorID]bool) error {
	c := newChangeSet()
	c.preferredChanged = true
	flush := func(size int) error {
		if len(c.newest)+len(c.shares) < size {
			return nil
		}
		if err := index.updateNames(c); err != nil {
			return err
		}
		full := c
		c = newChangeSet()
		c.preferredChanged = true
		return index.write(full)
	}
	for _, sets := range [][2]map[ledger.AuthorID]bool{{was, now}, {now, was}} {
		for author := range sets[0] {
			if sets[1][author] {
				continue
			}
			if err := index.each(exact(fieldAuthor, string(author)), func(r Record) error {
				c.newest[releaseID(r.Ref())] = r
				return flush(maxBatch)
			}); err != nil {
				return err
			}
			if err := index.eachShare(exact(fieldSharer, string(author)), func(w *Word) error {
				c.shares[shareID(author, w.Name)] = w
				return flush(maxBatch)
			}); err != nil {
				return err
			}
		}
	}
	return flush(1)
}

func (index *Index) savePreferred() error {
	stored, err := json.Marshal(index.preferred())
	if err != nil {
		return err
	}
	return index.idx.SetInternal(preferredKey, stored)
}

func (index *Index) loadPreferred() error {
	now := map[ledger.AuthorID]bool{}
	index.preferredSet.Store(&now)
	stored, err := index.idx.GetInternal(preferredKey)
	if err != nil || stored == nil {
		return err
	}
	var all []ledger.AuthorID
	if err := json.Unmarshal(stored, &all); err != nil {
		return err
	}
	for _, a := range all {
		now[a] = true
	}
	return nil
}

func (index *Index) prefers(author ledger.AuthorID) bool { return (*index.preferredSet.Load())[author] }

func (index *Index) preferred() []ledger.AuthorID {
	return slices.Sorted(maps.Keys(*index.preferredSet.Load()))
}
