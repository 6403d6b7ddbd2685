package authorlog

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// runWithReserve is run. On a full disk, the logs that the user needs go into the database's reserve, so that pulls
// still see new releases and revocations. Other logs wait until [Syncer.Require] asks for them.
func (p *LogFetch) runWithReserve(ctx context.Context, first *prefetchedPart) error {
	q := p.Syncer.deps.Quotas
	err := p.run(ctx, first)
	if api.IsFull(err) && (q.State.isRequested(p.Author) || q.IsInUse(p.Author) || q.neededAuthors()[p.Author]) {
		defer q.deps.Store.UseReserve(p.Author)()
		if err = p.run(ctx, first); api.IsFull(err) {
			p.recordGap(ctx)
		}
	}
	if api.IsFull(err) && p.Head.Size > 0 {
		q.State.unsaved.Store(p.Author, p.Head.Size)
	}
	return err
}

// recordGap refuses the author's releases until the stored log has the entries that did not fit.
func (p *LogFetch) recordGap(ctx context.Context) {
	if p.Head.Size == 0 {
		return
	}
	// Those entries are unverified. Only a head that the author signed proves that some are missing.
	if newest, err := p.requestHead(ctx); err == nil {
		p.Syncer.deps.Validator.recordRejectedHead(newest)
	}
}

// isUnsaved reports whether a full disk has kept the stored log of author from growing.
func (syncer *Syncer) isUnsaved(author ledger.AuthorID) bool {
	size, ok := syncer.deps.Quotas.State.unsaved.Load(author)
	if !ok {
		return false
	}
	head, err := syncer.deps.Ledger.Head(author)
	return err == nil && size == head.Size
}
