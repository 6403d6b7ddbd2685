//go:build e2e

// Package stress tests nodes that are killed, run out of disk space or are overloaded.
package stress

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 4) }
