package publish

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upstream"
)

// An Importer copies the image ref into the blob store, and returns its root. It adds each blob to lease before it
// stores it, so that no collection removes the blob meanwhile.
type Importer func(
	ctx context.Context, lease *blobs.Lease, ref string, req ImportRequest, report func(item string, done, total int64),
) (image.Descriptor, error)

// An ImportRequest is a request to publish, as an [Importer] gets it.
type ImportRequest struct {
	api.PublishRequest
	// Attach is called by an Importer for each manifest that has referrers in the source, after storing their blobs.
	Attach func(subject digest.Digest, a Attached)
	// ResolveTag is called by an Importer that reads a tag from a registry. It returns the digest to sign, or "" for
	// the one that the Importer got.
	ResolveTag func(context.Context, upstream.Ref) (digest.Digest, error)
}
