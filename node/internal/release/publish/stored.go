package publish

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/author/signing"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// storedTransport names an image that is already in the blob store.
const storedTransport = "blobs"

// checkStored returns an error if the stored image named came from a registry or a release, and lists a private blob
// that did not. root is that image or one of its platforms.
func (p *Publisher) checkStored(ctx context.Context, named digest.Digest, root image.Descriptor) error {
	if local := signing.SourcesOf(nil, p.deps.Pushed).Local; local != nil {
		if names, err := local.NamesOf(named); err != nil || len(names) > 0 {
			return err // a push must supply its blobs
		}
	}
	gate, hasOrigin, err := p.deps.Gates.OriginGate(named)
	if err != nil {
		return err
	}
	if !hasOrigin {
		return p.checkImported(named) // so must an import
	}
	img, err := image.Walk(ctx, root, p.deps.Content.DocumentsBehind(gate))
	if err != nil {
		return err
	}
	for _, b := range img.Blobs {
		if !gate.Allows(ctx, access.As(access.Local), "", b.Digest) {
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
