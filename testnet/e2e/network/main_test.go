//go:build e2e

// Package network tests nodes on several machines, behind routers and beside BitTorrent clients.
package network

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 6) }
