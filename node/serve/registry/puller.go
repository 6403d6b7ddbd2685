package registry

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A puller provides the images that were not pushed to this registry. In a node it is a [pull.Service].
type puller interface {
	Pull(ctx context.Context, req transfers.PullRequest, opts pull.Options) (transfers.Pulled, error)
	Open(ctx context.Context, blob pull.Blob, opts pull.Options) (transfers.Content, error)
}

// openPulled opens a blob of an image that was pulled from x's repository.
func (r *Registry) openPulled(x *requestState, d digest.Digest) (transfers.Content, error) {
	return r.openReleased(x, pull.Blob{Name: x.repo.name, Digest: d})
}

// openReleased is openPulled with options. The node serves the blobs of all stored releases under any author's name, so
// a confined client is held to those of the gateway's repositories here.
func (r *Registry) openReleased(x *requestState, blob pull.Blob) (transfers.Content, error) {
	ctx := x.req.Context()
	if x.isConfined && !r.Releases.IsPart(ctx, blob.Digest, r.Gateway.Match) {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, blob.Digest)
	}
	return r.Pulls.Open(ctx, blob, pull.Options{Requester: x.who})
}
