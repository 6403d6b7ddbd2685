package index

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// Forget removes from the index an author's releases, the records of the external images that the author shares, and
// the record of how much of the author's log is indexed. [Index.Compact] frees their disk space.
func (index *Index) Forget(author ledger.AuthorID) error {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	index.mu.RLock()
	defer index.mu.RUnlock()
	c := newChangeSet()
	err := index.each(exact(fieldAuthor, string(author)), func(r Record) error {
		c.deleted = append(c.deleted, releaseID(r.Ref()))
		return nil
	})
	if err == nil {
		err = index.eachShare(exact(fieldSharer, string(author)), func(w *Word) error {
			id := shareID(author, w.Name)
			w.Claim = nil
			c.shares[id], c.deleted = w, append(c.deleted, id)
			return nil
		})
	}
	if err == nil {
		err = index.updateNames(c)
	}
	if err == nil {
		c.deleted = append(c.deleted, logID(author))
		err = index.write(c)
	}
	if err != nil {
		return fmt.Errorf("removing %s from the index: %w", author, err)
	}
	delete(index.logs, author)
	return nil
}
