package authortest

import (
	"io"
	"log/slog"
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/reputation"
)

// DiscardLogger logs nothing.
var DiscardLogger = slog.New(slog.DiscardHandler)

// Stores are the real stores of an offline node.
type Stores struct {
	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Index      *index.Index
	Reputation *reputation.Book
}

// OpenStores opens stores in temporary directories. The ledger has the first entry of the node's own log.
func OpenStores(t testing.TB) *Stores {
	t.Helper()
	s, err := store.OpenSmall(t.TempDir(), DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	i, err := index.Create(t.TempDir(), DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, c := range []io.Closer{i, s} {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	b, err := blobs.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	me := NewAuthor(t)
	d := &Stores{
		Me: &identity.Author{ID: me.ID, Key: me.Key}, Store: s, Blobs: b, Index: i,
		Ledger: ledger.New(s.Ledgers(), "public"), Reputation: reputation.New(reputation.Config{}),
	}
	ImportLog(t, d.Ledger, me)
	return d
}

// ImportLog copies the current log of a into l.
func ImportLog(t testing.TB, l *ledger.Ledger, a *Author) {
	t.Helper()
	head, err := a.Ledger.Head(a.ID)
	if err != nil {
		t.Fatal(err)
	}
	leaves, err := a.Ledger.Leaves(a.ID, 0, head.Size)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Extend(t.Context(), a.ID, 0, leaves, head.Checkpoint); err != nil {
		t.Fatal(err)
	}
}
