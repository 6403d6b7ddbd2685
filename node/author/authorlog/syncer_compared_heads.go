package authorlog

import (
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
)

// comparedHeads remembers conflicting log heads that have been downloaded and rejected, so that later reconciliations
// skip them.
type comparedHeads struct {
	roots *lru.LRU[ledger.AuthorID, tlog.Hash]
}

// maxComparedHeads limits how many conflicting versions of logs are remembered as already rejected. Forgetting one
// costs one more download of that log.
const maxComparedHeads = 4096

func newComparedHeads() comparedHeads {
	return comparedHeads{lru.New[ledger.AuthorID, tlog.Hash](maxComparedHeads)}
}

func (w *comparedHeads) add(h reconcile.Head) {
	w.roots.Set(h.Author, h.Root)
}

func (w *comparedHeads) has(h reconcile.Head) bool {
	root, ok := w.roots.Peek(h.Author)
	return ok && root == h.Root
}
