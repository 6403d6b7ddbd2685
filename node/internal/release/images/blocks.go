package images

import (
	"cmp"
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/author/authorlog"
)

// WithdrawBlocked stops seeding blocked images at once. The seeder's background review does the same, but is slower
// because it validates every image.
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

// checkNotBlocked returns an error if the image to publish, or its repository, is on the blocklist.
func (p *Publisher) checkNotBlocked(repo string, root digest.Digest) error {
	blocks := p.deps.Blocks
	if b := cmp.Or(blocks.Of(root.String()), blocks.OfRepository(p.deps.Me.ID, repo)); b != nil {
		return b.Refusal(authorlog.SelfAuthor + "/" + repo)
	}
	return nil
}

// blockOf returns the blocklist entry for the image, or nil.
func (c NamedImage) blockOf(blocks *authorlog.Blocks) *authorlog.Block {
	return blocks.OfImage(c.Author, c.Release, c.Share)
}
