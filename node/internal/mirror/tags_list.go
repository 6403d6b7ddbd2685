package mirror

import (
	"context"
	"fmt"
	"net/url"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// ListTags returns a page of the tags of an upstream repository (HOST/REPO), and the query for the next page, which is
// empty after the last.
func (p *Puller) ListTags(
	ctx context.Context, who access.Requester, name string, query url.Values,
) (tags []string, next url.Values, err error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if p.deps.Registries == nil {
		return nil, nil, errdefs.ErrOffline
	}
	if tags, next, err = p.deps.Registries.As(who.Identity(), nil).Tags(ctx, ref, query); err != nil {
		return nil, nil, errdefs.UpstreamError(err)
	}
	return tags, next, nil
}
