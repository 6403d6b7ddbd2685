package registry

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// A puller provides the images that were not pushed to this registry. In a node it is a [pull.Service].
type puller interface {
	Pull(ctx context.Context, req transfers.PullRequest, opts pull.Options) (transfers.Pulled, error)
	Open(ctx context.Context, blob pull.Blob, opts pull.Options) (transfers.Content, error)
}

// openPulled opens a blob of an image that was pulled from x's repository.
func (r *Registry) openPulled(x *requestState, d digest.Digest) (transfers.Content, error) {
	return r.Pulls.Open(x.req.Context(), pull.Blob{Name: x.repo.name, Digest: d}, pull.Options{Requester: x.who})
}

// exchangePuller pulls through an Exchange, for programs that run a Registry without a node.
type exchangePuller struct{ exchange Exchange }

func (p exchangePuller) Pull(ctx context.Context, req transfers.PullRequest, _ pull.Options) (transfers.Pulled, error) {
	return p.exchange.Pull(ctx, req)
}

func (p exchangePuller) Open(ctx context.Context, blob pull.Blob, _ pull.Options) (transfers.Content, error) {
	return p.exchange.OpenContent(ctx, blob.Name, blob.Digest)
}
