package images

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// reuseChunks copies what older layers have of one into its partial download, and tells how many
// bytes that are and which ones are missing then. None: it is not known.
func (d *download) reuseChunks(ctx context.Context, b image.TorrentBlob) (found int64, missing []swarm.Extent) {
	found, runs := d.fetcher.deps.Updater.Fill(ctx, WantedLayer{
		Blob: b, Author: d.repo.Author, Repo: d.repo.Name, Holders: d.rankedPeers(d.fetcher.deps.Net.Connected(), nil),
	})
	for _, r := range runs {
		missing = append(missing, swarm.Extent(r))
	}
	return found, missing
}
