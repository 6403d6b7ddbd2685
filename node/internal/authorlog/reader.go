package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/identity"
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

// Reader reads what the ledger has.
type Reader struct {
	deps ReaderDeps
	log  *slog.Logger
}

// NewReader needs nothing but what it reads.
func NewReader(deps ReaderDeps, log *slog.Logger) *Reader {
	return &Reader{deps: deps, log: log}
}
