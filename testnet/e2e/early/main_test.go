//go:build e2e

// Package early tests early starts with today's Docker and with two generations of podman.
package early

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 3) }
