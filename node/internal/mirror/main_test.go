package mirror

import (
	"testing"

	"github.com/dockchains/dockchain/internal/parallel"
	"github.com/dockchains/dockchain/internal/scratch"
)

func TestMain(m *testing.M) {
	parallel.Tests(4)
	scratch.InMemory()
	m.Run()
}
