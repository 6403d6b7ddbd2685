//go:build e2e

// Package clients tests nodes with Docker, containerd, podman, skopeo and other registry clients.
package clients

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestMain(m *testing.M) { fixture.Main(m, 4) }
