package mirror

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/logs/logstest"
	"github.com/dockchains/dockchain/node/internal/roomtest"
)

// openRoom is that of an offline node, which can ask no registry.
func openRoom(t testing.TB) *Room {
	t.Helper()
	i, err := images.Open(logstest.Open(t, roomtest.Domains(t)), images.Config{}, roomtest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Open(i, Config{}, nil, roomtest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
