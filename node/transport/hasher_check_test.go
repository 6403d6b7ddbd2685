package transport

import (
	"encoding/json"
	"slices"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// The image has 30⁷ paths.
func TestCheckSkipsRepeatedIndexes(t *testing.T) {
	t.Parallel()
	h, err := NewHasher()
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	var children []image.Descriptor
	for range image.MaxDepth {
		b, _ := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": children})
		d, err := putDocument(t.Context(), h, ocispec.MediaTypeImageIndex, b)
		if err != nil {
			t.Fatal(err)
		}
		children = slices.Repeat([]image.Descriptor{d}, 30)
	}
	if _, err := h.Check(t.Context(), children[0]); err != nil {
		t.Fatal(err)
	}
}
