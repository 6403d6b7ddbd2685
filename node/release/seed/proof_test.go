package seed_test

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
)

func TestReadReleasedWithholdsPrivateBlob(t *testing.T) {
	t.Parallel()
	n := seedtest.NewNode(t, seedtest.OpenLogs(t))
	if _, err := n.Seeder.ReadReleased(t.Context(), n.Manifest.Digest, n.Config.Digest, 1<<10); !api.IsNotFound(err) {
		t.Errorf("got %v, want not found", err)
	}
}
