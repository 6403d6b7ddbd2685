package signing

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// A job that only publishes leaves a long log at its keeper, and reads it through the session's Excerpt. Whatever that
// does not settle fetches the log, and the ordinary code decides. That includes any sign of a newer or forked log.

// mayDeferLog reports whether this node can sign from proofs. Membership and cosignatures need the stored log, and a
// log from an earlier job is cheap to update.
func (signer *Signer) mayDeferLog() bool {
	deps := &signer.deps
	if !deps.Keeper.IsJob || deps.Keeper.PublishOnly == nil || deps.Membership != nil {
		return false
	}
	head, err := deps.Ledger.Head(deps.Me.ID)
	return err == nil && head.Size == 1 && len(deps.Witnesses.Set.Clients) == 0 && !signer.requiresQuorum()
}

// OpenKeeperToPublish is [Signer.OpenKeeper], but may leave the log at the keeper. The caller must call
// [Signer.Settle] or [Signer.FetchLog] before each use of the local log.
func (signer *Signer) OpenKeeperToPublish(ctx context.Context, opts api.Way) (*keeper.Session, error) {
	return signer.openKeeper(ctx, opts, false)
}

// UsesProofs reports whether the log is only at the keeper of s, which may be nil.
func UsesProofs(s *keeper.Session) bool { return s != nil && s.Excerpt != nil }

// Settle calls try if the log is only at the keeper of s. It reports whether try's result counts. If not, and there is
// no error, the caller reads the local log.
func (signer *Signer) Settle(ctx context.Context, s *keeper.Session, try func() error) (isSettled bool, _ error) {
	if !UsesProofs(s) {
		return false, nil
	}
	err := try()
	if errors.Is(err, ledger.ErrUnsettled) {
		return false, signer.FetchLog(ctx, s, err.Error())
	}
	return err == nil, err
}

// FetchLog downloads the log if it is only at the keeper of s.
func (signer *Signer) FetchLog(ctx context.Context, s *keeper.Session, reason string) error {
	if !UsesProofs(s) {
		return nil
	}
	signer.log.Debug("the job needs the whole log", "reason", reason)
	s.EndProofs()
	return signer.fetchDeferred(ctx, s)
}

// fetchDeferred downloads the log from the keeper of s, and then from the peers that have shown another head.
func (signer *Signer) fetchDeferred(ctx context.Context, s *keeper.Session) error {
	syncer, me := signer.deps.Syncer, signer.deps.Me.ID
	syncer.Deferred.End()
	if err := signer.catchUpWithKeeper(ctx, s); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	for p, h := range syncer.Deferred.Heads() {
		if root, err := signer.deps.Ledger.RootAt(me, h.Size); err != nil || root != h.Root {
			if err := syncer.CatchUp(ctx, me, p); err != nil {
				syncer.Enqueue(me, p)
			}
		}
	}
	return nil
}

// appendFromProofs is appendBatch for a log that is only at the keeper.
func (signer *Signer) appendFromProofs(ctx context.Context, s *keeper.Session, all []*Pending) error {
	var b keeper.Batch
	sign := func() (err error) {
		b, err = signer.signFromProofs(ctx, s, all)
		return err
	}
	if _, err := signer.Settle(ctx, s, sign); err != nil { // a trial, so that a download precedes the lease
		return err
	}
	return signer.appendViaKeeper(ctx, s, func() (keeper.Batch, error) {
		if !UsesProofs(s) {
			return signer.signBatch(ctx, s.Head, all)
		}
		leased := s.Head
		if _, err := signer.Settle(ctx, s, sign); err != nil || !UsesProofs(s) {
			return b, cmp.Or(err, keeper.ErrMoved)
		}
		return b, s.Excerpt.Read(ctx, func(l *ledger.Ledger) error { return signer.checkHead(l, leased) })
	})
}

// signFromProofs is signBatch for the head of s.Excerpt. The result counts only if s still uses proofs afterwards.
func (signer *Signer) signFromProofs(ctx context.Context, s *keeper.Session, all []*Pending) (b keeper.Batch, _ error) {
	excerpt := s.Excerpt
	if err := signer.checkFresh(ctx, s); err != nil {
		return b, err
	}
	fresh, statements, err := newAmong(all, func(index uint64) (p *ledger.Proved, _ error) {
		if !UsesProofs(s) { // FindExisting has fetched the log
			return nil, nil
		}
		err := excerpt.Read(ctx, func(l *ledger.Ledger) (err error) {
			p, err = l.Prove(ctx, signer.deps.Me.ID, index)
			return err
		})
		return p, err
	})
	if err != nil || !UsesProofs(s) {
		return b, err
	}
	proved, err := excerpt.SignAll(ctx, signedBy(signer.deps.Me.Key, statements...)) // a job's key never changes
	return batchOf(proved, fresh), WrapBadEntry(err)
}

// checkFresh returns [ledger.ErrUnsettled] unless the proved log has this job's key, and contains every head that the
// keeper, a peer or the DHT has shown.
func (signer *Signer) checkFresh(ctx context.Context, s *keeper.Session) error {
	me := signer.deps.Me
	heads, err := signer.seenHeads()
	if err != nil {
		return err
	}
	if signer.deps.Syncer.IsOwnLogDisputed() {
		return fmt.Errorf("%w: there is evidence of a fork", ledger.ErrUnsettled)
	}
	heads = append(heads, s.Head)
	return s.Excerpt.Read(ctx, func(l *ledger.Ledger) (unsettled error) {
		for _, h := range heads {
			if root, err := l.RootAt(me.ID, h.Size); err != nil || root != h.Root {
				unsettled = fmt.Errorf("%w: a node has another log of %d entries", ledger.ErrUnsettled, h.Size)
			}
		}
		if keys, err := l.Keys(me.ID); err != nil || !keys.Has(me.Key.Public()) {
			return fmt.Errorf("%w: the log has another key", ledger.ErrUnsettled)
		}
		return unsettled
	})
}

func (signer *Signer) seenHeads() (heads []keeper.Head, _ error) {
	for _, h := range signer.deps.Syncer.Deferred.Heads() {
		heads = append(heads, keeper.Head{Size: h.Size, Root: h.Root})
	}
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if _, err := signer.knownHead.gap(); err != nil {
		return nil, err
	}
	for _, p := range []*ledger.Proved{signer.knownHead.head, signer.deps.Syncer.NewerOwnHead()} {
		if p == nil {
			continue
		}
		_, c, err := p.Verify()
		if err != nil {
			return nil, err
		}
		heads = append(heads, keeper.Head{Size: c.Size, Root: c.Root})
	}
	local, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	return append(heads, keeper.Head{Size: local.Size, Root: local.Root}), err
}
