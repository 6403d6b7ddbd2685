package fetch

import (
	"context"

	"github.com/dockchains/dockchain/internal/swarmdefs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/release/delta"
)

// reuseChunks copies the chunks that b shares with local layers into b's partial file. It returns the number of bytes
// copied, and the ranges still missing, which are nil if unknown.
func (d *download) reuseChunks(ctx context.Context, b image.TorrentBlob) (found int64, missing []swarmdefs.Extent) {
	found, runs := d.fetcher.deps.Updater.Fill(ctx, delta.WantedLayer{
		Blob: b, Author: d.repo.Author, Repo: d.repo.Name, Holders: d.holders.All(),
	})
	for _, r := range runs {
		missing = append(missing, swarmdefs.Extent(r))
	}
	return found, missing
}
