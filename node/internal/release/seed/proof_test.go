package images

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

func TestReadReleasedWithholdsPrivateBlob(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	if _, err := n.seeder.ReadReleased(t.Context(), n.manifest.Digest, n.config.Digest, 1<<10); !errdefs.IsNotFound(err) {
		t.Errorf("got %v, want not found", err)
	}
}
