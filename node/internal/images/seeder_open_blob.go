package images

import (
	"context"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Origins is an [access.Lookup]. It returns an origin if blob d belongs to a local image that has a valid release.
func (s *Seeder) Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin {
	if !s.MayServeBlob(ctx, d) {
		return nil
	}
	return []access.Origin{s.deps.Origins.Release()}
}

// isPublic reports whether the mirror got blob d from a source that gives it to anybody.
func (s *Seeder) isPublic(d digest.Digest) bool {
	return access.Decide(access.As(access.Guest), "", s.deps.Origins.Of(d)...) == access.Allow
}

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
