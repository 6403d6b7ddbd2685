package store

import (
	"fmt"
	"syscall"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/ledger"
)

// UseReserve lets writes to author's log use half of the space that is reserved for a full disk, until end is called.
// Calls for one author must not overlap.
func (s *Store) UseReserve(author ledger.AuthorID) (end func()) {
	s.disk.logs.Store(author, nil)
	return func() { s.disk.logs.Delete(author) }
}

// admits reports whether author's log may use the reserve now.
func (d *diskReserve) admits(author ledger.AuthorID) bool {
	_, ok := d.logs.Load(author)
	return ok
}

// ensureLogSpace is ensureSpace for n bytes of a log. It leaves enough to restart the node and to delete data.
func (d *diskReserve) ensureLogSpace(n int64) (end func(), err error) {
	space, err := filesys.SpaceOf(d.spaceDir())
	if err != nil {
		return nil, err
	}
	unflushed, _ := d.unflushed()
	keep := max(fullReserve(space)/2, openBytes+unflushed+n)
	if int64(space.Free)+d.size()-2*n-slackBytes < keep {
		return nil, fmt.Errorf("the reserve for logs is used up: %w", syscall.ENOSPC)
	}
	return d.ensureSpace(n, n)
}

// commit commits the current transaction.
func (g *groupWrite) commit() error {
	if g.count == 0 {
		return g.txn.Commit()
	}
	if g.reserve != nil {
		const overhead = 64 // of each record, at most
		end, err := g.reserve.ensureLogSpace(int64(g.used + overhead*(g.count+1)))
		if err != nil {
			return err
		}
		defer end()
	}
	return g.store.commit(g.txn)
}
