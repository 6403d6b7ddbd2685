package keeper

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// joinDelay is the time that a starting keeper gets to reach its peers. The first connection says nothing, because
	// it may be a job's.
	joinDelay = 3 * time.Second
	// searchTimeout limits the search for newer entries that follows.
	searchTimeout       = 12 * time.Second
	maxParallelSearches = 16
)

// searchLogs looks for newer entries of the kept logs at the start. A reverted disk snapshot leaves no other trace.
func (s *Server) searchLogs(ctx context.Context) {
	defer close(s.searched)
	if !s.deps.State.IsKeeper() {
		return
	}
	retry.Sleep(ctx, joinDelay)
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(maxParallelSearches)
	for _, author := range s.authors() {
		g.Go(func() error {
			s.deps.Logs.SeekNewest(ctx, author)
			return nil
		})
	}
	_ = g.Wait() // no search returns an error
}

func (s *Server) authors() []ledger.AuthorID {
	return slices.Compact(slices.Sorted(slices.Values(s.deps.Rules.FollowedAuthors())))
}

// Unconfirmed returns the followed authors whose logs a restore or repair may have shortened.
func (s *Server) Unconfirmed() []ledger.AuthorID {
	return slices.DeleteFunc(s.authors(), s.deps.State.IsConfirmed)
}

// awaitWritable returns nil once signers may extend author's log.
func (s *Server) awaitWritable(ctx context.Context, author ledger.AuthorID) error {
	if !s.deps.State.IsConfirmed(author) {
		return errUnconfirmed
	}
	select {
	case <-s.searched:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// recordHello saves what follows from the hello of a signer that has proved its key. size is that of the keeper's log.
func (s *Server) recordHello(h hello, size uint64) error {
	if err := s.deps.State.MarkKeeper(); err != nil { // a full disk must not stop a revocation
		s.log.Warn("cannot record that this node is a keeper", "err", err)
	}
	root, err := s.deps.Ledger.RootAt(h.Author, h.Head.Size)
	hasAll := err == nil && root == h.Head.Root
	if isConfirmed := hasAll && (h.NobodyElse || (h.IsSole && size == h.Head.Size)); !isConfirmed {
		return nil
	}
	if err := s.deps.State.Confirm(h.Author); err != nil {
		return fmt.Errorf("%w: it cannot save your confirmation: %v", api.ErrKeeperRefused, err)
	}
	return nil
}
