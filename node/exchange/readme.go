package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/release/documents"
)

// Readme is the README of an image, whose author signed it.
type Readme = documents.Readme

// Readme returns the README of an image, which need not be local.
func (x *Exchange) Readme(ctx context.Context, target string) (Readme, error) {
	return x.services().Images.Readme(ctx, target)
}
