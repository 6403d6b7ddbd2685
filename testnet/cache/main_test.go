// Package cache has the scenarios about downloads, eviction and outages of other registries.
package cache

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) {
	testenv.HideDocker()
	fixture.Main(m, 12)
}
