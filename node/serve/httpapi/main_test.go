package httpapi

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.Parallel(6)
	m.Run()
}
