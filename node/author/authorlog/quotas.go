package authorlog

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/transfers"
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
	// Needed returns the authors whose logs higher services need, such as followed ones. It may be nil.
	Needed func() []ledger.AuthorID
}

// Quotas limits how much peers and other authors may store on this node.
type Quotas struct {
	deps         QuotasDeps
	log          *slog.Logger
	State        *QuotaState
	LogLock      transfers.KeyedMutex // one lock per author, so that only one sync of a log runs at a time
	own          ownUsage
	partial      atomic.Bool
	partialSaved atomic.Bool // partialKey was written since the start
	budget       budget
	grown        chan struct{} // signalled when a log grows
	firstUses    chan struct{} // see FirstUses
	usageMu      sync.Mutex    // serializes changes to a record in State.inventory
}

// NewQuotas returns a Quotas, or an error if cfg is invalid. logBudget is the disk space for strangers' logs in bytes,
// or 0 for no budget. A private network never has one.
func NewQuotas(cfg quota.Config, logBudget int64, deps QuotasDeps, log *slog.Logger) (*Quotas, error) {
	state, err := newQuotaState(cfg)
	if err != nil {
		return nil, err
	}
	q := &Quotas{deps: deps, log: log, State: state, grown: make(chan struct{}, 1), firstUses: make(chan struct{}, 1)}
	if !deps.Catalog.IsPrivate() {
		q.budget = budget(logBudget)
	}
	return q, q.loadPartial()
}
