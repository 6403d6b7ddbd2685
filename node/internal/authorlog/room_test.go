package authorlog

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/domains"
	"github.com/dockchains/dockchain/node/internal/nodetest"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// open opens the logs of an offline node.
func open(t testing.TB, d *domains.Domains, cfg Config) *Room {
	t.Helper()
	work, err := transfers.New(d, transfers.PullConfig{}, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Open(peers.New(d, nodetest.DiscardLogger), work, cfg, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
