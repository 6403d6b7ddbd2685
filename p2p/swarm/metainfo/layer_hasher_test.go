package metainfo

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestLayerHasher(t *testing.T) {
	t.Parallel()
	for _, size := range []int64{1, 256<<10 - 1, 256 << 10, 256<<10 + 1, 3 << 20} {
		layer, _ := io.ReadAll(io.LimitReader(rand.NewChaCha8([32]byte{}), size))
		want, _, err := BuildLayer(t.Context(), digest.FromBytes(layer).Encoded(), size, bytes.NewReader(layer), nil)
		if err != nil {
			t.Fatal(err)
		}
		right, wrong := NewLayerHasher(0, 1<<40), NewLayerHasher(2<<30, 1<<40)
		for part := range slices.Chunk(layer, 100_003) {
			_, _ = io.MultiWriter(right, wrong).Write(part)
		}
		if got, err := right.Info(); !bytes.Equal(got, want) {
			t.Errorf("%d bytes: the info dict differs from BuildLayer's (%v)", size, err)
		}
		if _, err := wrong.Info(); !errors.Is(err, ErrUnexpectedSize) {
			t.Errorf("%d bytes instead of gigabytes: %v", size, err)
		}
	}
}
