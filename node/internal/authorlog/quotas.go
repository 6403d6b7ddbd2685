package authorlog

import (
	"log/slog"
	"sync/atomic"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// QuotasDeps are the dependencies of [Quotas].
type QuotasDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Index     *index.Index
	Clock     clock.Source
	Validator *Validator
	Catalog   *Catalog
}

// Quotas limits how much peers and other authors may store on this node.
type Quotas struct {
	deps    QuotasDeps
	log     *slog.Logger
	State   *QuotaState
	LogLock transfers.KeyedMutex // one lock per author, so that only one sync of a log runs at a time
	own     ownUsage
	partial atomic.Bool
}

// NewQuotas returns a Quotas, or an error if cfg is invalid.
func NewQuotas(cfg quota.Config, deps QuotasDeps, log *slog.Logger) (*Quotas, error) {
	b, err := newQuotaState(cfg)
	if err != nil {
		return nil, err
	}
	return &Quotas{deps: deps, log: log, State: b}, nil
}

// Partial reports whether this node has left logs out for lack of space.
func (q *Quotas) Partial() bool { return q.partial.Load() }
