package exchange

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// OpenContent opens a blob of an image that was pulled by name, such as "alice/app", or of an accepted local image.
// Reads fail once ctx is done.
func (x *Exchange) OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	return x.services().Pulls.Open(ctx, pull.Blob{Name: name, Digest: d}, pull.Options{})
}
