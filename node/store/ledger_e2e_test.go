//go:build e2e

package store

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestLedgersConform(t *testing.T) {
	t.Parallel()
	ledgertest.TestStore(t, ledgers)
}

func TestLedgersSweep(t *testing.T) {
	t.Parallel()
	ledgertest.TestSweep(t, ledgers)
}

// ledgers is how the suites open and reopen the logs of a store.
var ledgers = ledgertest.Harness[ledger.Store]{
	Open: func(t *testing.T) ledger.Store { return open(t).Ledgers() },
	Reopen: func(t *testing.T, s ledger.Store) ledger.Store {
		old := s.(Ledgers).s
		if err := old.Close(); err != nil {
			t.Fatal(err)
		}
		return openAt(t, old.disk.dir).Ledgers()
	},
}
