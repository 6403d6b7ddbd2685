package mirror

import (
	"context"
	"fmt"
	"net/url"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// tagLister is a registry client that lists tags.
type tagLister interface {
	Tags(ctx context.Context, ref upstream.Ref, query url.Values) (tags []string, next url.Values, err error)
}

// List returns a page of the tags of an upstream repository (HOST/REPO), and the query for the next page, which is
// empty after the last.
func (ts *Tags) List(ctx context.Context, name string, query url.Values) (tags []string, next url.Values, err error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	u, ok := ts.deps.Registries.(tagLister)
	if !ok {
		return nil, nil, errdefs.ErrOffline
	}
	if tags, next, err = u.Tags(ctx, ref, query); err != nil {
		return nil, nil, errdefs.UpstreamError(err)
	}
	return tags, next, nil
}
