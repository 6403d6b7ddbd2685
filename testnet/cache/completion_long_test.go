//go:build long

package cache

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/robustness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A client that waits for its manifest has not finished its pull. With this seed, completing the image meanwhile costs
// a slow proxy three copies.
func TestCompletionWaitsForSlowManifest(t *testing.T) {
	sim.Run(t, func(t *sim.T) { robustness.CompareWithDirect(t, 98) })
}
