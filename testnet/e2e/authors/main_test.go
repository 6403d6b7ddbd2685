//go:build e2e

// Package authors tests timestamps, sealed documents, rebuilds and questions to authors, through the command.
package authors

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 6) }
