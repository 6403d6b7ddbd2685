package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/images"
)

// Readme is the README of an image, whose author signed it.
type Readme = images.Readme

// Readme gives the README of an image, which need not be here.
func (x *Exchange) Readme(ctx context.Context, target string) (Readme, error) {
	rec, _, err := x.services().Images.Release(ctx, target)
	if err != nil {
		return Readme{}, err
	}
	return x.services().Documents.Readme(ctx, rec)
}
