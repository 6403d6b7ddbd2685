package images

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// storedTransport names an image that is already in the blob store.
const storedTransport = "blobs"

// checkStored returns an error if the stored image named came from a registry or a release, and lists a private blob
// that did not. root is that image or one of its platforms.
func (p *Publisher) checkStored(ctx context.Context, named digest.Digest, root image.Descriptor) error {
	if local := authorlog.SourcesOf(nil, p.deps.Pushed).Local; local != nil {
		if names, err := local.NamesOf(named); err != nil || len(names) > 0 {
			return err // a push must supply its blobs
		}
	}
	seeder := p.deps.Seeder
	from := seeder.deps.Origins.Of(named)
	releases, err := seeder.releasesOf(named)
	if err != nil {
		return err
	}
	if len(from)+len(releases) == 0 {
		return p.checkImported(named) // so must an import
	}
	proven := seeder.gateOfAny(releases)
	gate := seeder.gateTo(func(ctx context.Context, d digest.Digest) bool {
		return cameAlong(from, seeder.deps.Origins.Of(d)) || proven.Allows(ctx, self, "", d)
	})
	img, err := image.Walk(ctx, root, seeder.documentsBehind(gate))
	if err != nil {
		return err
	}
	for _, b := range img.Blobs {
		if !gate.Allows(ctx, self, "", b.Digest) {
			return fmt.Errorf("%w: %s was not downloaded with this image; fetch the image first", errdefs.ErrNotFound, b.Digest)
		}
	}
	return nil
}

// checkImported returns an error if the manifest d lacks an origin only because that was lost.
func (p *Publisher) checkImported(d digest.Digest) error {
	if p.deps.Unclaimed == nil {
		return nil
	}
	unclaimed, err := p.deps.Unclaimed()
	if unclaimed[d] {
		return fmt.Errorf("%w: the record of where %s came from was lost, and it may list private layers; push or fetch it again",
			errdefs.ErrNotFound, d)
	}
	return err
}

// cameAlong reports whether a blob came from its manifest's repository, or is open to all who can reach that.
func cameAlong(manifest, blob []access.Origin) bool {
	return slices.ContainsFunc(manifest, func(m access.Origin) bool {
		return access.Decide(access.As(access.Guest), m.Repository, blob...) == access.Allow ||
			slices.ContainsFunc(blob, func(b access.Origin) bool { return b.Repository == m.Repository })
	})
}
