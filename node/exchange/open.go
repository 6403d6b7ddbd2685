package exchange

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// OpenContent opens a blob of an image that was pulled by a name, "alice/app", or
// that an accepted image covers. The reader ends with ctx.
func (x *Exchange) OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	if err := image.CheckDigest(d); err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if err := x.services().Approver.CheckOpen(ctx, name, d); err != nil {
		return nil, err
	}
	if x.services().Puller.IsThirdParty(name) {
		return x.services().Puller.OpenUpstream(ctx, name, d)
	}
	ref, err := image.ParseRef(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	author, err := x.services().Catalog.ResolveAuthor(ref.Author)
	if err != nil {
		return nil, err
	}
	return x.services().Fetcher.OpenReleased(ctx, string(author)+"/"+ref.Repo, d, false)
}
