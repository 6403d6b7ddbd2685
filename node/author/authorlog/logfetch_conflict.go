package authorlog

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// diagnoseConflict determines why the peer's entries do not extend the local log: either the peer forged them or the
// author signed two histories. target is the peer's newest entry; if nil, it is requested.
func (p *LogFetch) diagnoseConflict(ctx context.Context, target *ledger.Proved) (err error) {
	x := p.Syncer
	if target == nil {
		if target, err = p.requestHead(ctx); err != nil {
			return err
		}
	}
	_, err = x.deps.Forks.Check(ctx, target) // freezes the log if it finds a fork
	var behind *ledger.Behind
	if err != nil && !errors.As(err, &behind) {
		p.assignBlame(ctx, err)
		return err
	}
	if err == nil {
		x.deps.Peers.Penalize(p.From, reputation.BadSignature)
		return fmt.Errorf("%w: the entries do not match the author's signed log", api.ErrMalformed)
	}
	reached, root, err := x.deps.Ledger.Reached(ctx, p.Author)
	if err != nil {
		return err
	}
	grown, err := p.requestGrowthProof(ctx, target, reached)
	if err != nil {
		return err
	}
	switch {
	case grown.prefix == root:
		x.deps.Peers.Penalize(p.From, reputation.BadSignature)
		return fmt.Errorf("%w: the entries do not match the author's signed log", api.ErrMalformed)
	case reached > p.Head.Size:
		return p.discardStaged(ctx, target)
	}
	x.deps.Forks.Convict(ctx, p.Author, func() (*evidence.Proof, error) {
		return evidence.FromGrowth(ctx, x.deps.Ledger, target, grown.prefix, grown.proof)
	})
	return ledger.ErrFork
}

// discardStaged drops the uncommitted entries of an unfinished log download, because they conflict with the peer's
// log, whose newest entry is theirs. If the peer's log is longer, it also proves that the author forked the log.
func (p *LogFetch) discardStaged(ctx context.Context, theirs *ledger.Proved) error {
	x := p.Syncer
	st, err := x.deps.Ledger.Staged(p.Author)
	if err != nil {
		return err
	}
	if err := x.deps.Ledger.Unstage(ctx, p.Author); err != nil {
		return err
	}
	ours, err := ledger.DecodeProved(st.Target)
	if err != nil {
		return err
	}
	_, c, err := ours.Verify()
	if err != nil {
		return err
	}
	grown, err := p.requestGrowthProof(ctx, theirs, c.Size)
	if err != nil {
		return err
	}
	x.deps.Forks.Convict(ctx, p.Author, func() (*evidence.Proof, error) {
		return evidence.Between(ours, theirs, grown.prefix, grown.proof)
	})
	return ledger.ErrFork
}

// growthProof is the root hash of a prefix of the peer's log, with a consistency proof for it.
type growthProof struct {
	prefix tlog.Hash
	proof  []tlog.Hash
}

// requestGrowthProof asks the peer for its log's root hash at the size given by from, and for a consistency proof
// between that root and target's checkpoint. It penalizes the peer if the proof is invalid.
func (p *LogFetch) requestGrowthProof(ctx context.Context, target *ledger.Proved, from uint64) (growthProof, error) {
	_, c, err := target.Verify()
	if err != nil {
		return growthProof{}, err
	}
	b, err := p.Syncer.deps.Peers.Request(ctx, p.From, peers.OpGrowth, peers.Encode(peers.GrowthRequest{Author: string(p.Author), From: from, To: c.Size}))
	if err != nil {
		return growthProof{}, err
	}
	prefix, proof, err := reconcile.DecodeGrowth(b)
	if err == nil {
		err = ledger.CheckConsistency(proof, ledger.Checkpoint{Size: from, Root: prefix}, c)
	}
	if err != nil {
		p.Syncer.deps.Peers.Penalize(p.From, reputation.BrokenPromise)
		return growthProof{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return growthProof{prefix, proof}, nil
}
