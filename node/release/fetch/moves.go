package fetch

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// followRemoteMoves follows transfers of t's repository to other authors, fetching their logs if they are not local.
func (f *Fetcher) followRemoteMoves(ctx context.Context, t authorlog.Target) (authorlog.Target, error) {
	for range authorlog.MaxMoves {
		var err error
		if t, err = f.deps.Catalog.FollowMoves(t); err != nil || len(t.Moved) == 0 {
			return t, err
		}
		last := t.Moved[len(t.Moved)-1]
		if last.Accept > 0 {
			return t, nil
		}
		if _, err := f.deps.Ledger.Head(ledger.AuthorID(last.To)); !errors.Is(err, ledger.ErrUnknownAuthor) {
			return t, nil
		}
		if !f.deps.Syncer.FetchAwaitedLog(ctx, ledger.AuthorID(last.To)) {
			return t, nil
		}
	}
	return t, nil
}

// errMoved ends a search that has discovered that the repository was transferred to another author.
var errMoved = errors.New("the repository was transferred to another author")

// orMoved returns err, the error from asking the peer from for a release of t. If the author's log is not stored
// locally, it first syncs the log from that peer, and adds errMoved to err if the log transfers t's repository to
// another author.
func (f *Fetcher) orMoved(ctx context.Context, t authorlog.Target, from peer.ID, err error) error {
	if t.Magnet != nil || len(t.Moved) > 0 {
		return err
	}
	if _, unknown := f.deps.Ledger.Head(t.Author); !errors.Is(unknown, ledger.ErrUnknownAuthor) ||
		f.deps.Syncer.CatchUpIfAlive(ctx, t.Author, from) != nil {
		return err
	}
	if next, followed := f.deps.Catalog.FollowMoves(t); followed == nil && len(next.Moved) > 0 {
		return errors.Join(errMoved, err)
	}
	return err
}

// followNewMoves checks whether a search for t, which returned err, revealed that t's repository was transferred to
// another author. It returns t under the new owner, and whether the caller should repeat the search with it.
func (f *Fetcher) followNewMoves(
	ctx context.Context, t authorlog.Target, err error,
) (next authorlog.Target, again bool) {
	wasMoved := errors.Is(err, errMoved)
	if t.Magnet != nil || (err != nil && !wasMoved) {
		return t, false
	}
	next, err = f.followRemoteMoves(ctx, t)
	return next, err == nil && (wasMoved || next.Author != t.Author)
}
