package signing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/keeperstate"
)

// With a keeper, its copy of the log replaces the checks in sync.go. No lock is held while the signer waits for
// it, so it cannot hold up a change of keys.

const (
	// unansweredKey is the database key of the position of a batch that a keeper may have appended.
	unansweredKey = "own-unanswered"
	// maxTurns limits how often one batch is signed because another signer was faster.
	maxTurns = 10
)

// KeeperConfig says where this author's entries go first.
type KeeperConfig struct {
	Address string // the setting; "" for none
	MinSize uint64 // the log is known to have had this many entries
	IsJob   bool   // the node has only a key for CI
	State   keeperstate.Dir

	PublishOnly *keeper.PublishOnly // nil if the node may be asked for more
}

// OpenKeeper connects to the keeper that opts or the setting names, and makes both copies of the log equal. It returns
// nil if there is no keeper.
func (signer *Signer) OpenKeeper(ctx context.Context, opts api.Way) (*keeper.Session, error) {
	signer.deps.Syncer.Deferred.End()
	return signer.openKeeper(ctx, opts, false)
}

// ConfirmKeeper gives a restored keeper the user's word that no other node has more of this author's log.
func (signer *Signer) ConfirmKeeper(ctx context.Context, address string) error {
	switch {
	case signer.deps.Keeper.IsJob:
		return fmt.Errorf("%w: a key for CI cannot confirm a log; use the author's machine", api.ErrBadRequest)
	case signer.deps.Me.Restored.Unsure():
		return fmt.Errorf("%w: %s", api.ErrRestored, signer.deps.Me.Restored.Lacks())
	}
	s, err := signer.openKeeper(ctx, api.Way{Keeper: address}, true)
	s.Close()
	return err
}

// isSoleSigner reports whether this node can vouch for the length of its log without asking the user.
func (signer *Signer) isSoleSigner() bool {
	me := signer.deps.Me
	keys, err := signer.deps.Ledger.Keys(me.ID)
	return err == nil && len(keys.Keys) == 1 && !me.Again && !me.Restored.Unsure() && signer.deps.Keeper.State.IsSoleSigner()
}

// HasKeeper reports whether opts or the setting names a keeper.
func (signer *Signer) HasKeeper(opts api.Way) bool {
	address, err := signer.keeperAddress(opts)
	return err == nil && address != keeper.NoKeeper
}

func (signer *Signer) keeperAddress(opts api.Way) (string, error) {
	return keeper.NormalizeSetting(cmp.Or(opts.Keeper, signer.deps.Keeper.Address, keeper.NoKeeper))
}

func (signer *Signer) openKeeper(ctx context.Context, opts api.Way, nobodyElse bool) (*keeper.Session, error) {
	address, err := signer.keeperAddress(opts)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: the keeper: %w", api.ErrBadRequest, err)
	case keeper.RegistryOf(address) != "":
		return nil, fmt.Errorf("%w: only the command dockchain uploads to a registry, because it has your login", api.ErrBadRequest)
	case address == keeper.NoKeeper || opts.Propose:
		return nil, nil
	case !signer.deps.Net.IsOnline():
		return nil, fmt.Errorf("asking the keeper: %w", api.ErrOffline)
	}
	me := signer.deps.Me
	own := keeper.Signer{
		Author:     me.ID,
		Ledger:     signer.deps.Ledger,
		NobodyElse: nobodyElse,
		IsSole:     signer.isSoleSigner(),
		OnConnect:  signer.offerNewLog,
	}
	signer.appendMu.Lock()
	own.Key = me.Key
	signer.appendMu.Unlock()
	size := signer.deps.Syncer.LocalSize(ctx, me.ID)
	s, err := signer.dialKeeper(ctx, address, own)
	if err == nil && s.Head.Size > size {
		err = signer.deps.Keeper.State.UnmarkSoleSigner()
	}
	if err == nil {
		err = signer.openLog(ctx, s)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// openLog chooses between proofs and a download of the keeper's log.
func (signer *Signer) openLog(ctx context.Context, s *keeper.Session) error {
	if signer.deps.Syncer.Deferred.Has(signer.deps.Me.ID) {
		if s.Head.Size <= signer.deps.Keeper.PublishOnly.MaxLog {
			return signer.fetchDeferred(ctx, s)
		}
		s.UseProofs()
	}
	return signer.catchUpWithKeeper(ctx, s)
}

// offerNewLog lets a keeper fetch this node's log while that has only its first entry.
func (signer *Signer) offerNewLog(ctx context.Context, to peer.ID) error {
	if me := signer.deps.Me; me.Again || signer.deps.Syncer.LocalSize(ctx, me.ID) > 1 {
		return nil
	}
	signer.deps.Catalog.ExposeLogTo(to)
	if signer.deps.Membership == nil {
		return nil
	}
	return signer.EnsureReady(ctx) // no member accepts a log without its proof of membership
}

func (signer *Signer) catchUpWithKeeper(ctx context.Context, s *keeper.Session) (err error) {
	me := signer.deps.Me.ID
	if least := signer.deps.Keeper.MinSize; s.Head.Size < least {
		return fmt.Errorf("%w: %d entries, and the keeper has %d", api.ErrBehind, least, s.Head.Size)
	}
	if UsesProofs(s) {
		return nil
	}
	return s.Retry(ctx, func(ctx context.Context) error {
		if root, err := signer.deps.Ledger.RootAt(me, s.Head.Size); err == nil && root == s.Head.Root {
			return nil
		}
		err := signer.deps.Syncer.CatchUp(ctx, me, s.Peer)
		if err == nil || signer.deps.Validator.IsFrozen(me) { // signing says so
			return nil
		}
		s.Close()
		return fmt.Errorf("%w: %v", api.ErrKeeperAbsent, err)
	})
}

// A batchFunc returns the entries that follow the keeper's head. After an error, the session still has its turn.
type batchFunc func() (keeper.Batch, error)

// appendViaKeeper is the way of every entry to a keeper. It calls build in its turn, and stores the result once the
// keeper has.
func (signer *Signer) appendViaKeeper(ctx context.Context, s *keeper.Session, build batchFunc) (err error) {
	for range maxTurns {
		if err := s.Lease(ctx); err != nil {
			return err
		}
		if err := signer.catchUpWithKeeper(ctx, s); err != nil {
			return err
		}
		if err = signer.takeTurn(ctx, s, build); !errors.Is(err, keeper.ErrMoved) {
			break
		}
		s.EndTurn()
		if signer.deps.Syncer.LocalSize(ctx, signer.deps.Me.ID) > s.Head.Size {
			s.Close() // the keeper may lack entries, which it fetches at the next connection
		}
	}
	return err
}

func (signer *Signer) takeTurn(ctx context.Context, s *keeper.Session, build batchFunc) error {
	unlock, err := signer.deps.Quotas.LogLock.Lock(ctx, string(signer.deps.Me.ID))
	if err != nil {
		return err
	}
	unlock() // entries that came by gossip are indexed now
	b, err := build()
	if err == nil && len(b.Leaves) > 0 {
		err = signer.deps.Store.Storage().Update(func(tx kv.Txn) error {
			return tx.Set(unansweredKey, strconv.AppendUint(nil, b.First, 10))
		})
	}
	if err != nil {
		return api.SpaceError(err)
	}
	defer s.EndTurn()
	err = s.Append(ctx, b)
	switch {
	case errors.Is(err, keeper.ErrUnsure):
		return err
	case err != nil:
		return errors.Join(err, signer.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Delete(unansweredKey) }))
	case len(b.Leaves) == 0 || UsesProofs(s):
		return nil
	}
	return api.SpaceError(signer.deps.Syncer.AppendAt(context.WithoutCancel(ctx), signer.deps.Me.ID, b))
}

// signBatch signs the new ones among all as the entries after head, without storing them.
func (signer *Signer) signBatch(ctx context.Context, head keeper.Head, all []*Pending) (b keeper.Batch, err error) {
	var statements []ledger.Statement
	if signer.deps.Membership != nil {
		st, err := signer.deps.Membership(ctx)
		if err != nil {
			return b, err
		}
		if st != nil {
			statements = append(statements, st)
		}
	}
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if err := signer.CheckSingleKey(false); err != nil {
		return b, err
	}
	if err := signer.checkReadyAt(ctx, head); err != nil {
		return b, err
	}
	fresh, more, err := newAmong(all, signer.prover(ctx))
	if err != nil {
		return b, err
	}
	statements = append(statements, more...)
	if err := signer.checkSize(statements...); err != nil {
		return b, err
	}
	proved, err := signer.deps.Ledger.SignAll(ctx, signer.deps.Me.ID, signedBy(signer.deps.Me.Key, statements...))
	return batchOf(proved, fresh), WrapBadEntry(err)
}

// batchOf returns the batch of the signed entries, and gives the last of them to fresh.
func batchOf(proved []*ledger.Proved, fresh []*Pending) (b keeper.Batch) {
	if len(proved) == 0 {
		return b
	}
	b.First, b.Checkpoint = proved[0].Index, proved[0].Checkpoint
	for _, p := range proved {
		b.Leaves = append(b.Leaves, p.Entry)
	}
	for i, p := range fresh {
		p.Proved = proved[len(proved)-len(fresh)+i]
	}
	return b
}

// checkHead returns ErrMoved unless this author's log in l ends at head.
func (signer *Signer) checkHead(l *ledger.Ledger, head keeper.Head) error {
	if own, err := l.Head(signer.deps.Me.ID); err != nil || own.Root != head.Root {
		return cmp.Or(err, keeper.ErrMoved)
	}
	return nil
}

// checkReadyAt returns an error unless this node may sign the entry after the keeper's head. The caller holds appendMu.
func (signer *Signer) checkReadyAt(ctx context.Context, head keeper.Head) error {
	if err := signer.checkHead(signer.deps.Ledger, head); err != nil {
		return err
	}
	err := signer.checkKnownHead(checkOptions{})
	if err == nil {
		err = signer.checkWitnessedSize(ctx)
	}
	if errors.Is(err, api.ErrBehind) { // perhaps only because the lease has ended
		return fmt.Errorf("%w: %w", keeper.ErrMoved, err)
	}
	if err != nil {
		return err
	}
	signer.updateIdentity()
	return signer.Restoration.done()
}

// checkAnswered returns an error if a keeper may hold another entry for the log's next position.
func (signer *Signer) checkAnswered(ctx context.Context) error {
	var position []byte
	err := signer.deps.Store.Storage().View(func(tx kv.Txn) (err error) {
		position, err = tx.Get(unansweredKey)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	if string(position) == strconv.FormatUint(signer.deps.Syncer.LocalSize(ctx, signer.deps.Me.ID), 10) {
		return api.ErrUnanswered
	}
	return err
}
