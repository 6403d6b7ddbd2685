package guests

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

func TestCompleteManifestsSkipsRepeats(t *testing.T) {
	t.Parallel()
	o := newOneImage(t, 1)
	root := o.img.Root
	for range image.MaxDepth - 1 {
		root.Size = 1
		b, _ := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": slices.Repeat([]image.Descriptor{root}, 30)})
		root = image.Descriptor{MediaType: ocispec.MediaTypeImageIndex, Digest: digest.FromBytes(b)}
		if err := os.WriteFile(filepath.Join(o.dir, root.Digest.Encoded()), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := len(completeManifests(blobsOf(t.Context(), o, o.img), root, maxPlatforms)); got != 1 {
		t.Errorf("found %d manifests, want 1", got)
	}
}
