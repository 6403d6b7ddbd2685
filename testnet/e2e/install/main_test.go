//go:build e2e

// Package install tests the Debian package, its systemd services, and podman's early starts.
package install

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 6) }
