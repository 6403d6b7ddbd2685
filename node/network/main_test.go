package network

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.HideDocker()
	m.Run()
}
