// Package access has the scenarios about who gets which image.
package access

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) {
	testenv.HideDocker()
	fixture.Main(m, 12)
}
