package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) {
	testenv.HideDocker()
	fixture.Main(m, 12)
}
