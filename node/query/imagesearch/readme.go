package imagesearch

import (
	"context"

	"github.com/dockchains/dockchain/node/release/documents"
)

// Readme returns the README of an image, which need not be local.
func (x Service) Readme(ctx context.Context, target string) (documents.Readme, error) {
	rec, _, err := x.Release(ctx, target)
	if err != nil {
		return documents.Readme{}, err
	}
	return x.deps.Documents.Readme(ctx, rec)
}
