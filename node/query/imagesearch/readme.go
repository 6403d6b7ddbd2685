package imagesearch

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Readme returns the README of an image, which need not be local.
func (x Service) Readme(ctx context.Context, target string) (api.Readme, error) {
	rec, _, err := x.Release(ctx, target)
	if err != nil {
		return api.Readme{}, err
	}
	return x.deps.Documents.Readme(ctx, rec)
}
