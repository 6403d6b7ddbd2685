package fetch

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/swarmdefs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/release/delta"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// reuseChunks copies the chunks that b shares with local layers into b's partial file. The ranges that are still
// missing are nil if unknown.
func (d *download) reuseChunks(
	ctx context.Context, b image.TorrentBlob, partial *transfers.PartialBlob,
) (filled delta.Filled, missing []swarmdefs.Extent) {
	filled = d.fetcher.deps.Updater.Fill(ctx, delta.WantedLayer{
		Blob:     b,
		Author:   d.repo.Author,
		Repo:     d.repo.Name,
		Holders:  d.holders.All(),
		IsUrgent: func() bool { return d.fetcher.deps.Transfers.HasPrefill(b.Digest) },
		OnProgress: func() {
			now := transfers.Progress{Step: "fetch", Item: b.Digest.String(), Total: b.Size, Peers: 1, Moved: time.Now()}
			partial.SetProgress(now)
			d.report(now)
		},
	})
	if filled.Reused > 0 && filled.Received > 0 {
		d.countBytes(filled.From.String(), filled.Received)
	}
	for _, r := range filled.Missing {
		missing = append(missing, swarmdefs.Extent(r))
	}
	return filled, missing
}
