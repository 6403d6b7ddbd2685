package node

import (
	"errors"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/quota"
)

const (
	defaultLogBudget = 256_000_000
	// defaultBudgetKey is in store.Storage if defaultLogBudget applies. Databases of earlier releases lack it, and so do
	// their backups.
	defaultBudgetKey = "log-budget/default"
)

// enableDefaultBudget marks a new database. It must run before the node's own log is created.
func (n *Node) enableDefaultBudget() error {
	if heads, err := n.ledger.Heads("", 1); err != nil || len(heads) > 0 {
		return err
	}
	return n.store.Storage().Update(func(tx kv.Txn) error { return tx.Set(defaultBudgetKey, nil) })
}

// logBudget returns the disk space for strangers' logs, or 0 if there is no budget.
func (n *Node) logBudget() (int64, error) {
	if n.cfg.LogBudget > 0 || n.cfg.FullIndex || n.cfg.Quota.Total != (quota.Total{}) {
		return n.cfg.LogBudget, nil
	}
	err := n.store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(defaultBudgetKey)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return 0, nil
	}
	return defaultLogBudget, err
}

func (c Config) validateLogBudget() error {
	switch {
	case c.LogBudget < 0:
		return errors.New("log-budget must not be negative")
	case c.LogBudget > 0 && c.FullIndex:
		return errors.New("full-index keeps all logs, so it cannot have a log-budget; use limit-total")
	}
	return nil
}
