package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger/quota"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Quotas decides how much of others is taken in.
type Quotas struct {
	*Room

	log     *slog.Logger
	State   *QuotaState
	LogLock transfers.KeyedMutex // one catch-up of an author at a time
}

// NewQuotas checks the limits.
func NewQuotas(r *Room, cfg quota.Config, log *slog.Logger) (*Quotas, error) {
	b, err := newQuotaState(cfg)
	if err != nil {
		return nil, err
	}
	return &Quotas{Room: r, log: log, State: b}, nil
}
