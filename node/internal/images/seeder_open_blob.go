package images

import (
	"context"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// OpenBlob opens a blob for serving. It returns ErrNotFound unless the blob belongs to a valid release.
func (s *Seeder) OpenBlob(d digest.Digest) (*os.File, error) {
	if err := d.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if !s.MayServeBlob(context.Background(), d) {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
	}
	s.deps.Blobs.CheckLater(d)
	f, err := s.deps.Blobs.Open(d)
	if errdefs.IsNotFound(err) {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
	}
	return f, err
}
