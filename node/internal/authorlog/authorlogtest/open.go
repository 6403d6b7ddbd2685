// Package authorlogtest opens the logs of an offline node, for tests of what stands on them.
package authorlogtest

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/domains"
	"github.com/dockchains/dockchain/node/internal/nodetest"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Open opens what is in the stores, with the settings of a new node.
func Open(t testing.TB, d *domains.Domains) *authorlog.Room {
	t.Helper()
	work, err := transfers.New(d, transfers.PullConfig{}, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	l, err := authorlog.Open(peers.New(d, nodetest.DiscardLogger), work, authorlog.Config{}, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return l
}
