package api

import (
	"context"
	"errors"
	"io"

	"github.com/dockchains/dockchain/node/api/health"
)

// BackupImages says of which images a backup includes the files. Its values are those of the query parameter "images".
type BackupImages string

// The values of BackupImages.
const (
	KeptImages BackupImages = ""      // those that may exist nowhere else
	AllImages  BackupImages = "true"  // also the cache
	NoImages   BackupImages = "false" // none
)

// LostBlobs looks for missing blobs. It hashes none.
func (c *Client) LostBlobs(ctx context.Context) (health.LostBlobs, error) {
	return call(ctx, c, RouteLostBlobs, None{})
}

// Backup is [Client.BackupWith] for [AllImages] if images is set, and otherwise for [KeptImages].
func (c *Client) Backup(ctx context.Context, images bool) (io.ReadCloser, error) {
	if images {
		return c.BackupWith(ctx, AllImages)
	}
	return c.BackupWith(ctx, KeptImages)
}

// BackupWith streams a backup of the node. The caller must close the stream. A complete archive ends with the file
// end.json.
func (c *Client) BackupWith(ctx context.Context, images BackupImages) (io.ReadCloser, error) {
	res, err := c.do(ctx, RouteBackup.Pattern, &BackupParams{images})
	if err != nil {
		return nil, err
	}
	return &archiveBody{ctx, res.Body}, nil
}

type archiveBody struct {
	ctx context.Context
	io.ReadCloser
}

func (b *archiveBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = truncatedError(b.ctx, err)
	}
	return n, err
}
