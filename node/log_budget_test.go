package node

import (
	"log/slog"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/quota"
)

func TestWhichLogBudgetApplies(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	check := func(name string, set Config, want int64, then func(kv.Txn) error) {
		t.Helper()
		cfg := DefaultConfig()
		cfg.Home, cfg.WorkBits = home, -1
		cfg.Quota, cfg.LogBudget, cfg.FullIndex = set.Quota, set.LogBudget, set.FullIndex
		n, err := OpenOffline(cfg, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		if got := n.primary.Quotas.Limits().Budget; got != want {
			t.Errorf("%s: the budget is %d, want %d", name, got, want)
		}
		if then != nil {
			if err := n.primary.Store.Storage().Update(then); err != nil {
				t.Fatal(err)
			}
		}
	}
	check("full index", Config{FullIndex: true}, 0, nil)
	check("explicit total", Config{Quota: quota.Config{}.WithDefaults()}, 0, nil)
	check("new directory", Config{}, 256e6, func(tx kv.Txn) error { return tx.Delete("log-budget/default") })
	check("earlier release, on request", Config{LogBudget: 1000}, 1000, nil)
	check("earlier release", Config{}, 0, nil)
}
