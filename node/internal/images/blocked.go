package images

import (
	"cmp"
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/logs"
)

// WithdrawBlocked stops seeding what is blocked. The seeder does so by itself too, but after it has judged all images.
func (seeder *Seeder) WithdrawBlocked(ctx context.Context) {
	if seeder.Swarm == nil || seeder.Net == nil {
		return
	}
	for _, hold := range seeder.Holdings.All() {
		if seeder.Trust.HasBlockedEntry(hold.Record.Infohash) {
			seeder.review(ctx, hold)
		}
	}
}

// refuseBlocked is the refusal of an image that is about to be released here, or nil.
func (publisher *Publisher) refuseBlocked(repo string, root digest.Digest) error {
	blocks := publisher.Trust.Blocks
	if b := cmp.Or(blocks.Of(root.String()), blocks.OfRepository(publisher.Me.ID, repo)); b != nil {
		return b.Refusal(logs.SelfAuthor + "/" + repo)
	}
	return nil
}

// blockOf finds the block of an image, or nil.
func (c Called) blockOf(blocks *logs.Blocks) *logs.Block {
	return blocks.OfImage(c.Author, c.Release, c.Share)
}
