package publish

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// storedTransport is the transport name of a source such as "blobs:DIGEST", an image that is already in the blob store.
const storedTransport = "blobs"

// checkStored keeps a "blobs:" source from publishing somebody's private layers. A manifest from a registry or a
// release can list any digest, including a private blob that this node stores for another image. So checkStored returns
// an error unless each blob came with the image, or is public. named is the digest in the source, and root is that
// image or one of its platforms.
func (p *Publisher) checkStored(ctx context.Context, named digest.Digest, root image.Descriptor) error {
	if p.deps.Pushed != nil {
		if names, err := p.deps.Pushed.NamesOf(named); err != nil || len(names) > 0 {
			// A pushed image needs no check, because the client had to supply all its blobs.
			return err
		}
	}
	gate, hasOrigin, err := p.deps.Gates.OriginGate(named)
	if err != nil {
		return err
	}
	if !hasOrigin {
		// An image without an origin was imported, and an import supplies all its blobs too.
		return p.checkImported(named)
	}
	img, err := image.Walk(ctx, root, p.deps.Content.DocumentsBehind(gate))
	if err != nil {
		return err
	}
	for _, b := range img.Blobs {
		if !gate.Allows(ctx, access.As(access.Local), "", b.Digest) {
			return fmt.Errorf("%w: %s was not downloaded with this image; fetch the image first", api.ErrNotFound, b.Digest)
		}
	}
	return nil
}

// checkImported checks that the manifest d, which has no origin, was really imported. It returns an error if the record
// of d was lost to damage, because d may then have come from a registry.
func (p *Publisher) checkImported(d digest.Digest) error {
	if p.deps.Unclaimed == nil {
		return nil
	}
	unclaimed, err := p.deps.Unclaimed()
	if unclaimed[d] {
		return fmt.Errorf("%w: the record of where %s came from was lost, and it may list private layers; push or fetch it again",
			api.ErrNotFound, d)
	}
	return err
}
