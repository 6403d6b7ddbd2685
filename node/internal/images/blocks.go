package images

import (
	"cmp"
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// WithdrawBlocked stops seeding what is blocked. The seeder does so by itself too, but after it has judged all images.
func (seeder *Seeder) WithdrawBlocked(ctx context.Context) {
	if seeder.deps.Swarm == nil || seeder.deps.Net == nil {
		return
	}
	for _, hold := range seeder.Inventory.All() {
		if seeder.deps.Validator.HasBlockedEntry(hold.Record.Infohash) {
			seeder.review(ctx, hold)
		}
	}
}

// checkNotBlocked is the refusal of an image that is about to be released here, or nil.
func (publisher *Publisher) checkNotBlocked(repo string, root digest.Digest) error {
	blocks := publisher.deps.Blocks
	if b := cmp.Or(blocks.Of(root.String()), blocks.OfRepository(publisher.deps.Me.ID, repo)); b != nil {
		return b.Refusal(authorlog.SelfAuthor + "/" + repo)
	}
	return nil
}

// blockOf finds the block of an image, or nil.
func (c NamedImage) blockOf(blocks *authorlog.Blocks) *authorlog.Block {
	return blocks.OfImage(c.Author, c.Release, c.Share)
}
