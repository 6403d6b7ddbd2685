//go:build e2e

package engine

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// FindAny prefers Docker to the machine's podman, and that to the user's. The first two have fixed paths, so the test
// needs a machine of its own.
func TestFindAnyOrder(t *testing.T) {
	if !sandbox.Enter(t, sandbox.Bookworm) {
		return
	}
	own := filepath.Join(settings(t), "podman", "podman.sock")
	for _, socket := range []string{own, podmanSocket, "/var/run/docker.sock"} {
		write(t, socket, "stands for a socket")
		if p, err := FindAny(); err != nil || p.String() != "unix://"+socket {
			t.Errorf("FindAny() = %s, %v; want %s", p, err, socket)
		}
	}
}
