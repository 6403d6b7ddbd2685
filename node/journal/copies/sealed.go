package copies

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/journal"
)

// Held is one copy, as it is at some moment.
type Held struct {
	*journal.Copy
	Author ledger.AuthorID
	// Until is when its machine last showed that the copy had all entries.
	Until  time.Time
	signed []byte
}

// Held are the copies of an author, or with "" of all.
func (k *Keeper) Held(of ledger.AuthorID) (all []Held) {
	for _, a := range k.all() {
		a.mu.Lock()
		for _, p := range a.copies {
			if of == "" || of == a.status.Author {
				all = append(all, Held{p.Copy, a.status.Author, p.savedAt, p.signed})
			}
		}
		a.mu.Unlock()
	}
	return all
}

// Prove proves a stretch with the newest checkpoint of the copy. Nil: it has no entry of that time.
func (h Held) Prove(ctx context.Context, since, until time.Time, author *ledger.Proved) (_ []byte, err error) {
	if h.signed == nil {
		if h.signed, err = os.ReadFile(filepath.Join(h.Dir(), checkpointFile)); err != nil {
			return nil, err
		}
	}
	return h.ProveStretch(ctx, since, until, author, h.signed)
}
