package main

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/lent"
)

// withFiles calls do with a client that lets the node read a local file or directory, or write it if write is true.
// The named argument gives the location, such as "oci:DIR"; if it has no path, do gets c itself. The node may be
// unable to open the path on its own, because it runs as another user or in a container.
func withFiles(ctx context.Context, c *api.Client, named string, write bool, do func(*api.Client) error) error {
	_, path, name, ok := splitPath(named)
	if !ok {
		return do(c)
	}
	return withLocation(ctx, c, lent.Places{{Path: path, Name: name, Write: write}}, do)
}

func withLocation(ctx context.Context, c *api.Client, places lent.Places, do func(*api.Client) error) error {
	if !lent.Works {
		return do(c)
	}
	lending, stop := c.LendingFiles(ctx, func(ctx context.Context, node *api.FilesConn) { places.Serve(ctx, node) })
	defer stop()
	return do(lending)
}

// isStream reports whether path refers to an inherited file descriptor, such as "-", /dev/stdin or /dev/fd/N.
func isStream(path string) bool {
	_, ok := lent.IsStream(path)
	return ok || path == "-"
}
