// Package logstest opens the logs of an offline node, for tests of what stands on them.
package logstest

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/domains"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/roomtest"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Open opens what is in the stores, with the settings of a new node.
func Open(t testing.TB, d *domains.Domains) *logs.Room {
	t.Helper()
	work, err := transfers.New(d, transfers.PullConfig{}, roomtest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	l, err := logs.Open(peers.New(d, roomtest.DiscardLogger), work, logs.Config{}, roomtest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return l
}
