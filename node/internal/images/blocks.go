package images

import (
	"cmp"
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// WithdrawBlocked stops seeding what is blocked. The seeder does so by itself too, but after it has judged all images.
func (s *Seeder) WithdrawBlocked(ctx context.Context) {
	if s.deps.Swarm == nil || s.deps.Net == nil {
		return
	}
	for _, hold := range s.Inventory.All() {
		if s.deps.Validator.HasBlockedEntry(hold.Record.Infohash) {
			s.review(ctx, hold)
		}
	}
}

// checkNotBlocked is the refusal of an image that is about to be released here, or nil.
func (p *Publisher) checkNotBlocked(repo string, root digest.Digest) error {
	blocks := p.deps.Blocks
	if b := cmp.Or(blocks.Of(root.String()), blocks.OfRepository(p.deps.Me.ID, repo)); b != nil {
		return b.Refusal(authorlog.SelfAuthor + "/" + repo)
	}
	return nil
}

// blockOf finds the block of an image, or nil.
func (c NamedImage) blockOf(blocks *authorlog.Blocks) *authorlog.Block {
	return blocks.OfImage(c.Author, c.Release, c.Share)
}
