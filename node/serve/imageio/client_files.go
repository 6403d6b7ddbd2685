package imageio

import (
	"context"

	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/lent"
)

// withClientFiles returns a context in which files are opened through the API client instead of by the node's process,
// if the client supports that.
func withClientFiles(ctx context.Context) context.Context {
	if dial, ok := httpapi.LentFiles(ctx); ok {
		ctx = transport.On(ctx, lent.Disk{Dial: dial})
	}
	return ctx
}

// resolvePath splits ref into a path and an image name, and returns the context in which to open the path.
func resolvePath(ctx context.Context, ref string) (_ context.Context, path, name string) {
	ctx = withClientFiles(ctx)
	path, name = transport.DiskOf(ctx).Split(ctx, ref)
	return ctx, path, name
}
