package imagediff

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// errNotStored means that a comparison needs a blob of a revoked image that is not on this disk.
var errNotStored = errors.New("this node lacks files of the image, and peers do not serve revoked images " +
	"(if Docker has it, compare docker-daemon:NAME)")

// openRevoked opens the locally stored blobs of a revoked release. Errors for missing blobs wrap refusal, the error
// that prevents their download.
func (c *Comparer) openRevoked(img openImage, refusal error) (openImage, error) {
	if c.deps.Pulls.BlockOf(img.name, img.release.Digest) != nil {
		return openImage{}, refusal
	}
	missing := fmt.Errorf("%w: %w", errNotStored, refusal)
	size, err := c.deps.Blobs.Use(img.release.Digest)
	if err != nil {
		return openImage{}, missing
	}
	img.root = image.Descriptor{MediaType: img.release.MediaType, Digest: img.release.Digest, Size: size}
	img.open = func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		if _, err := c.deps.Blobs.Use(d); err != nil {
			return nil, missing
		}
		return c.openLocalBlob(ctx, d)
	}
	return img, nil
}
