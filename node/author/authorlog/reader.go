package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
)

// ReaderDeps are the dependencies of [Reader].
type ReaderDeps struct {
	Me      *identity.Author
	Store   *store.Store
	Ledger  *ledger.Ledger
	Dates   *Dates
	Catalog *Catalog
	Quotas  *Quotas
}

// Reader serves the stored logs and their proofs to the API and to peers.
type Reader struct {
	deps       ReaderDeps
	log        *slog.Logger
	compressor partsCompressor
}

// NewReader returns a Reader.
func NewReader(deps ReaderDeps, log *slog.Logger) *Reader {
	return &Reader{deps: deps, log: log}
}
