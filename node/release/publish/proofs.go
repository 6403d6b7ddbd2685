package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/store"
)

// A job does not download its author's whole log unless it must. It asks the keeper for proofs of the parts that it
// needs. This file has the questions that such proofs can answer, such as which release a tag has. Before a publication
// reads the local log for any other question, it must call fetchLog.

// fetchLog downloads the author's whole log if it is only at the keeper, and otherwise does nothing. reason says why
// the log is needed, for a debug message.
func (pub *publication) fetchLog(ctx context.Context, reason string) error {
	return pub.publisher.deps.Signer.FetchLog(ctx, pub.keeper, reason)
}

// settle calls try, which answers a question from the keeper's proofs, if the log is only at the keeper. isSettled
// reports whether try's answer counts. If it is false and there is no error, the caller must read the local log
// instead. Either that was already here, or try returned [ledger.ErrUnsettled] and settle has downloaded it.
func (pub *publication) settle(ctx context.Context, try func() error) (isSettled bool, _ error) {
	return pub.publisher.deps.Signer.Settle(ctx, pub.keeper, try)
}

// readProofs calls read with a view of the author's log that is backed by the keeper's proofs. If isSettled is false
// and there is no error, the caller must read the local log instead. See [publication.settle].
func (pub *publication) readProofs(ctx context.Context, read func(*ledger.Ledger) error) (isSettled bool, _ error) {
	return pub.settle(ctx, func() error { return pub.keeper.Excerpt.Read(ctx, read) })
}

// prefetchProofs gets the proofs for all names of the publication and for the referrers tags of img together, to save
// round trips to the keeper. If a release of img is revoked, it downloads the whole log instead, because
// [Publisher.revokedWarning] reads that.
func (pub *publication) prefetchProofs(ctx context.Context, img *image.Image) error {
	_, err := pub.settle(ctx, func() error {
		if h, err := pub.keeper.History(ctx, img.Root.Digest); err != nil || h.IsRevoked {
			return cmp.Or(err, fmt.Errorf("%w: the image has a revoked release", ledger.ErrUnsettled))
		}
		return pub.keeper.Excerpt.Read(ctx, func(l *ledger.Ledger) error {
			for _, ref := range pub.refs { // the later reads report errors
				_, _ = pub.provedRelease(l, ref.Repo, ref.Tag)
				for _, d := range documentsOf(img) {
					_, _ = pub.provedRelease(l, ref.Repo, image.ReferrersTag(d))
				}
			}
			return nil
		})
	})
	return err
}

// currentRelease returns the valid release of ref's tag, or nil. It uses the keeper's proofs if the log is only there,
// and otherwise the local log.
func (pub *publication) currentRelease(ctx context.Context, ref image.Ref) (e *ledger.Entry, _ error) {
	isSettled, err := pub.readProofs(ctx, func(l *ledger.Ledger) (err error) {
		e, err = pub.provedRelease(l, ref.Repo, ref.Tag)
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case isSettled:
		return e, nil
	}
	return pub.publisher.validRelease(ctx, ref)
}

// provedRelease returns the valid release of repo:tag in l, a view of the author's log that is backed by the keeper's
// proofs. It returns nil if the tag has no release, or a revoked one.
func (pub *publication) provedRelease(l *ledger.Ledger, repo, tag string) (*ledger.Entry, error) {
	index, err := l.Tagged(pub.publisher.deps.Me.ID, repo, tag)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	e, err := pub.provedEntry(l, index)
	if e != nil && e.Release == nil {
		return nil, fmt.Errorf("%w: entry %d is no release", ledger.ErrUnsettled, index)
	}
	return e, err
}

// provedEntry returns the entry at index in l, a view of the author's log that is backed by the keeper's proofs. It
// returns nil if l shows that the entry is revoked. If only the local ledger knows of a revocation, it returns
// [ledger.ErrUnsettled], so that the whole log decides.
func (pub *publication) provedEntry(l *ledger.Ledger, index uint64) (*ledger.Entry, error) {
	deps := &pub.publisher.deps
	e, why, err := authorlog.ReadEntry(l, store.EntryAt{Author: deps.Me.ID, Index: index})
	if err != nil || why != "" {
		return nil, err
	}
	if why, err := deps.Ledger.Stands(e); err != nil || why != "" {
		return nil, fmt.Errorf("%w: a notice revokes entry %d", ledger.ErrUnsettled, index)
	}
	return e, nil
}

// hasRepository reports whether the author has released anything in repo.
func (pub *publication) hasRepository(ctx context.Context, repo string) (has bool, _ error) {
	deps := &pub.publisher.deps
	isSettled, err := pub.readProofs(ctx, func(l *ledger.Ledger) error {
		o, err := l.Ownership(deps.Me.ID, repo)
		has = o != ledger.Ownership{}
		return err
	})
	if err == nil && !isSettled {
		tags, _ := deps.Ledger.Tags(deps.Me.ID, repo, "", 1)
		has = len(tags) > 0
	}
	return has, err
}

// findDocumentByProofs wraps entry.FindExisting, which keeps a document from being attached to an image twice. A job
// then looks for the earlier entry with the keeper's proofs, instead of downloading the log. It still needs the log if
// it finds an equal README, because a later README may have replaced that one.
func (pub *publication) findDocumentByProofs(ctx context.Context, entry *signing.Pending, kind *documents.Kind) {
	findInLog, want := entry.FindExisting, entry.Statement.(*ledger.Attest)
	entry.FindExisting = func() (index uint64, _ bool, _ error) {
		isSettled, err := pub.settle(ctx, func() (err error) {
			index, err = pub.provedDocument(ctx, want)
			// Layer indexes are derived from the image, so no later entry can have replaced them with different ones.
			if err == nil && index > 0 && kind != documents.IndexesKind {
				return fmt.Errorf("%w: a later README may have replaced this one", ledger.ErrUnsettled)
			}
			return err
		})
		if isSettled || err != nil {
			return index, index > 0, err
		}
		return findInLog()
	}
}

// provedDocument returns the index of a valid entry that attaches the same document as want, or 0.
func (pub *publication) provedDocument(ctx context.Context, want *ledger.Attest) (found uint64, _ error) {
	h, err := pub.keeper.History(ctx, want.Subject)
	if err != nil {
		return 0, err
	}
	err = pub.keeper.Excerpt.Read(ctx, func(l *ledger.Ledger) error {
		found = 0
		for _, index := range h.Documents {
			e, err := pub.provedEntry(l, index)
			if err != nil || e == nil {
				return cmp.Or(err, fmt.Errorf("%w: a document is revoked", ledger.ErrUnsettled))
			}
			a, ok := e.Statement.(*ledger.Attest)
			isSameKind := ok && a.Subject == want.Subject && a.PredicateType == want.PredicateType
			if isSameKind && a.Content != nil && *a.Content == *want.Content {
				found = index
			}
		}
		return nil
	})
	return found, err
}
