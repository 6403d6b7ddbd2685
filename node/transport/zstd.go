package transport

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// maxLayerExpansion is the maximum compression ratio of a layer, enforced beyond freeLayerExpansion bytes of
	// output. Layers are untrusted, but Docker also expands gzip layers up to 1000 times.
	maxLayerExpansion  = 1000
	freeLayerExpansion = 4 << 30
)

// isZstd reports whether mediaType is that of a zstd layer.
func isZstd(mediaType string) bool { return strings.HasSuffix(mediaType, "zstd") }

// zstdLayer is a zstd layer that is also needed decompressed.
type zstdLayer struct {
	layer  image.Descriptor
	diffID digest.Digest
}

// copy writes the decompressed layer to w and returns its size. It fails if the content does not match diffID.
func (t zstdLayer) copy(ctx context.Context, w io.Writer, src Source) (int64, error) {
	n, err := t.decompress(ctx, w, src)
	if err != nil {
		return 0, fmt.Errorf("decompressing %s: %w", t.layer.Digest, err)
	}
	return n, nil
}

func (t zstdLayer) decompress(ctx context.Context, w io.Writer, src Source) (int64, error) {
	f, _, err := openBlob(src, t.layer)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	z, err := decompress(f, zstandard, freeLayerExpansion, maxLayerExpansion)
	if err != nil {
		return 0, err
	}
	defer z.Close()
	v := t.diffID.Verifier()
	n, err := copyAll(io.MultiWriter(w, v), (&meter{}).reader(ctx, "", -1, z))
	if err != nil {
		return 0, err
	}
	if !v.Verified() {
		return 0, fmt.Errorf("is not %s: %w", t.diffID, api.ErrCorruptFile)
	}
	return n, nil
}
