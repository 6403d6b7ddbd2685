package network

import (
	"errors"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/quota"
)

const (
	defaultLogBudget = 256_000_000
	// defaultBudgetKey is in store.Storage if defaultLogBudget applies. Databases of earlier versions lack it, and so do
	// their backups.
	defaultBudgetKey = "log-budget/default"
)

// enableDefaultBudget marks a new database. It must run before the node's own log is created.
func (n *Network) enableDefaultBudget() error {
	if heads, err := n.Ledger.Heads("", 1); err != nil || len(heads) > 0 {
		return err
	}
	return n.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(defaultBudgetKey, nil) })
}

// logBudget returns the disk space for strangers' logs, or 0 if there is no budget.
func (n *Network) logBudget() (int64, error) {
	if n.cfg.LogBudget > 0 || n.cfg.FullIndex || n.cfg.Quota.Total != (quota.Total{}) {
		return n.cfg.LogBudget, nil
	}
	err := n.Store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(defaultBudgetKey)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return 0, nil
	}
	return defaultLogBudget, err
}
