package swarm

import (
	"testing"

	"github.com/dockchains/dockchain/internal/parallel"
)

func TestMain(m *testing.M) {
	parallel.Tests(4)
	m.Run()
}
