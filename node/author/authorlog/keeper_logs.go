package authorlog

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// StoredBytes implements [keeper.Logs].
func (syncer *Syncer) StoredBytes(author ledger.AuthorID) int64 {
	l, _ := syncer.deps.Quotas.State.inventory.Get(string(author))
	return l.Bytes
}

// EnsureCurrent implements [keeper.Logs].
func (syncer *Syncer) EnsureCurrent(ctx context.Context, author ledger.AuthorID) error {
	_ = syncer.completeLog(ctx, author) // if that fails, the entries still count as lost
	st := syncer.deps.Validator.notices.Status(author)
	if st.Head.After(st.Log) || syncer.LocalSize(ctx, author) == 1 { // the signer may have lost the rest too
		syncer.LookUp(ctx, author)
		st = syncer.deps.Validator.notices.Status(author)
	}
	switch lost := syncer.deps.Validator.LostEntries(author); {
	case syncer.deps.Validator.IsFrozen(author):
		return api.ErrOwnFrozen
	case lost != "":
		return fmt.Errorf("%w: %s. Connect a node that has your log, or restore a backup on the keeper. "+
			"If nobody has those entries, run dockchain restore --nobody-else there", api.ErrKeeperRefused, lost)
	case st.Head.After(st.Log):
		return fmt.Errorf("%w: the keeper lacks those entries too", api.ErrBehind)
	}
	return nil
}

// AppendAt implements [keeper.Logs]. Unlike a download of a log, it never makes evidence of a conflict.
func (syncer *Syncer) AppendAt(ctx context.Context, author ledger.AuthorID, b keeper.Batch) error {
	deps, end := &syncer.deps, b.First+uint64(len(b.Leaves))
	unlock, err := deps.Quotas.LogLock.Lock(ctx, string(author))
	if err != nil {
		return err
	}
	defer unlock()
	switch head, err := deps.Ledger.Head(author); {
	case err != nil:
		return err
	case head.Size > b.First && head.Size >= end:
		if logged, err := deps.Ledger.Leaves(author, b.First, end); err != nil || slices.EqualFunc(logged, b.Leaves, bytes.Equal) {
			return err
		}
		return keeper.ErrMoved
	case head.Size != b.First:
		return keeper.ErrMoved
	}
	first, err := deps.Ledger.Leaves(author, 0, 1)
	if err != nil {
		return err
	}
	if err := deps.Catalog.Members().CheckAppend(author, b.First, b.Leaves); err != nil {
		return fmt.Errorf("%w: %w", api.ErrKeeperRefused, err)
	}
	if err := deps.Quotas.EnsureSpace(ctx, author, first[0], len(b.Leaves), SizeOf(b.Leaves)); err != nil {
		return err
	}
	if _, err := deps.Ledger.Extend(ctx, author, b.First, b.Leaves, b.Checkpoint); err != nil {
		return err
	}
	deps.Validator.SaveCosignedHead(author)
	if _, err := deps.Catalog.IndexLog(ctx, author, b.First, end); err != nil {
		return fmt.Errorf("indexing the stored entries: %v", err)
	}
	return nil
}

// SeekNewest implements [keeper.Logs]. While a peer has proved a longer log, it goes on until ctx ends.
func (syncer *Syncer) SeekNewest(ctx context.Context, author ledger.AuthorID) {
	var lookup sync.WaitGroup
	defer lookup.Wait()
	lookup.Go(func() { syncer.LookUp(ctx, author) })
	for ctx.Err() == nil && syncer.hasLog(author) {
		if isWhole, err := syncer.Refresh(ctx, author); isWhole || err != nil {
			return
		}
		retry.Sleep(ctx, refreshTTL)
	}
}

// Spread gossips the newest entry of author's log, and gives the DHT its notices. A keeper does that for signers, which
// may be gone.
func (syncer *Syncer) Spread(ctx context.Context, author ledger.AuthorID) {
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	p, err := syncer.deps.Ledger.Prove(ctx, author, syncer.LocalSize(ctx, author)-1)
	if err == nil {
		err = syncer.deps.Net.Publish(ctx, p.Encode())
	}
	if err != nil {
		syncer.log.Debug("not announced", "what", "entry", "author", author, "err", err)
	}
	syncer.Notices.OnLogStored(ctx, author)
	syncer.Notices.Offer(ctx, author).Wait(ctx)
}
