package tiles

import (
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Handler serves one log over HTTP. Server-side errors are passed to report, if it is not nil.
func Handler(l Log, report func(error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		serve(w, r, l, strings.TrimPrefix(r.URL.Path, "/"), report)
	})
}

// Prove returns the tlog-proof of an entry under the newest checkpoint.
func (l Log) Prove(index uint64) (*Proof, error) {
	head, err := l.source.Head(l.author)
	if err != nil {
		return nil, fmt.Errorf("proving entry %d: %w", index, err)
	}
	if index >= head.Size {
		return nil, fmt.Errorf("proving entry %d: %w: it has %d", index, ledger.ErrNotFound, head.Size)
	}
	hashes, err := tlog.ProveRecord(int64(head.Size), int64(index), tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		return l.source.Hashes(l.author, indexes)
	}))
	if err != nil {
		return nil, fmt.Errorf("proving entry %d: %w", index, err)
	}
	return &Proof{Index: index, Hashes: hashes, Checkpoint: head.Checkpoint}, nil
}
