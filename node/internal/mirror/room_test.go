package mirror

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/nodetest"
)

// openRoom is that of an offline node, which can ask no registry.
func openRoom(t testing.TB) *Room {
	t.Helper()
	i, err := images.Open(authorlogtest.Open(t, nodetest.Domains(t)), images.Config{}, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Open(i, Config{}, nil, nodetest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
