package api

import (
	"testing"

	"github.com/dockchains/dockchain/internal/parallel"
)

func TestMain(m *testing.M) {
	parallel.Tests(6)
	m.Run()
}
