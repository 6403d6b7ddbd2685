package swarm

import (
	"testing"

	"github.com/dockchains/dockchain/internal/parallel"
	"github.com/dockchains/dockchain/internal/scratch"
)

func TestMain(m *testing.M) {
	parallel.Tests(8)
	scratch.InMemory()
	m.Run()
}
