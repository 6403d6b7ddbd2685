package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// FullNames expands abbreviated image and author names. [api.Client] implements it.
type FullNames interface {
	FullImages(ctx context.Context, name string, look bool) ([]api.FullName, error)
	FullAuthors(ctx context.Context, name string) ([]api.FullName, error)
}

// FullNames adds the route that expands short names.
func (m *Mux) FullNames(full FullNames) {
	handle(m, api.RouteFullNames, func(ctx context.Context, p api.FullNamesParams) (api.FullNamesResponseBody, error) {
		if p.Author != nil {
			names, err := full.FullAuthors(ctx, *p.Author)
			return api.FullNamesResponseBody{Names: orEmpty(names)}, err
		}
		names, err := full.FullImages(ctx, p.Ref, p.Look)
		return api.FullNamesResponseBody{Names: orEmpty(names)}, err
	})
}
