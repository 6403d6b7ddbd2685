package replicas

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// Held is a journal copy with a snapshot of its latest checkpoint.
type Held struct {
	*journal.Copy
	Author ledger.AuthorID
	// Until is when the source machine last confirmed that the copy was complete.
	Until  time.Time
	signed []byte
}

// Held returns the journal copies of the given author, or of all authors if of is "".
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

// Prove returns a proof that the entries between since and until belong to the copied journal, or nil if there are no
// such entries. It uses the latest checkpoint that the source machine signed. author is a proof from that machine's
// author log, and establishes the signing keys.
func (h Held) Prove(ctx context.Context, since, until time.Time, author *ledger.Proved) (_ []byte, err error) {
	if h.signed == nil {
		if h.signed, err = os.ReadFile(filepath.Join(h.Dir(), checkpointFile)); err != nil {
			return nil, err
		}
	}
	return h.ProveStretch(ctx, since, until, author, h.signed)
}
