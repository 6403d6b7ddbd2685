package signing

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// ProposeKeys returns a proposal to change the author's keys. The new keys must sign it.
func (signer *Signer) ProposeKeys(ctx context.Context, req api.KeyChange) (api.Said, error) {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	next, err := signer.deps.Me.Files.Next()
	if err != nil {
		return api.Said{}, fmt.Errorf("reading the next key: %w", err)
	}
	upcoming, err := signer.deps.Me.Files.Upcoming()
	if err != nil {
		return api.Said{}, fmt.Errorf("creating the key after the next: %w", err)
	}
	holders, err := parseHolders(req.Holders)
	if err != nil {
		return api.Said{}, err
	}
	set := ledger.KeySet{Keys: []ledger.PublicKey{next.Public()}, Next: []string{upcoming.Public().Fingerprint()}}.With(req.Threshold, holders...)
	var st ledger.Statement = &ledger.Rotate{KeySet: set}
	if req.VoidFrom > 0 {
		st = &ledger.Recover{KeySet: set, VoidFrom: req.VoidFrom}
	}
	opts := checkOptions{withoutMissing: req.WithoutMissing && req.VoidFrom > 0}
	if err := signer.ensureReady(ctx, opts); err != nil {
		return api.Said{}, err
	}
	if req.VoidFrom == 0 {
		if err := signer.checkRotation(len(set.Keys)); err != nil {
			return api.Said{}, err
		}
	}
	return signer.propose(ctx, st, next)
}

func parseHolders(lines []string) ([]ledger.Holder, error) {
	var holders []ledger.Holder
	for _, line := range lines {
		h, err := ledger.ParseHolder([]byte(line))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		holders = append(holders, h)
	}
	return holders, nil
}

// proposeIfNew returns a proposal for p, unless the log has it.
func (signer *Signer) proposeIfNew(ctx context.Context, p *Pending) (api.Said, error) {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if err := signer.ensureReady(ctx, checkOptions{}); err != nil {
		return api.Said{}, err
	}
	if fresh, _, err := newAmong([]*Pending{p}, signer.prover(ctx)); len(fresh) == 0 {
		return api.Said{}, err
	}
	return signer.propose(ctx, p.Statement, signer.deps.Me.Key)
}

// propose returns a proposal for st that is signed with key, for the other key holders to sign. The caller holds
// appendMu, and has called ensureReady.
func (signer *Signer) propose(ctx context.Context, st ledger.Statement, key ledger.Key) (api.Said, error) {
	out := api.Said{Type: st.Type(), What: authorlog.DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	if err := signer.checkSize(st); err != nil {
		return out, err
	}
	p, err := signer.deps.Ledger.Propose(ctx, signer.deps.Me.ID, st, key)
	if err != nil {
		return out, api.SpaceError(WrapBadEntry(err))
	}
	said, err := p.Verify()
	if err != nil {
		return out, err
	}
	out.Entry, out.Proposal = said.Entry.Index, string(p.Encode())
	return out, nil
}

// An Upload gives the keeper of s the image of r.
type Upload func(s *keeper.Session, r *ledger.Release) error

// AppendProposal adds this node's signature to an entry that enough other key holders have signed, and appends it. Once
// the entry is in the log it is returned, even with an error. The caller announces it.
func (signer *Signer) AppendProposal(
	ctx context.Context, prop *ledger.Proposal, opts api.Way, upload Upload,
) (_ api.Said, proved *ledger.Proved, _ error) {
	said, err := prop.Verify()
	if err != nil {
		return api.Said{}, nil, WrapBadEntry(err)
	}
	e, changesKeys := said.Entry, said.MustChange > 0
	out := api.Said{Type: e.Type, What: authorlog.DescribeEntry(e), Author: string(e.Author), Entry: e.Index}
	if e.Author != signer.deps.Me.ID {
		return out, nil, fmt.Errorf("%w: the proposal belongs to %s", api.ErrNotYours, e.Author)
	}
	if changesKeys {
		opts.Keeper = keeper.NoKeeper
	}
	s, err := signer.OpenKeeper(ctx, api.Way{Keeper: opts.Keeper})
	if err != nil {
		return out, nil, err
	}
	if s == nil {
		proved, err = signer.appendProposalHere(ctx, prop, e, changesKeys)
		return out, proved, err
	}
	defer s.Close()
	build := func() (keeper.Batch, error) { return signer.completeProposal(ctx, s.Head, prop) }
	if _, err = build(); err == nil && e.Release != nil { // one that is stale already is not worth an upload
		err = upload(s, e.Release)
	}
	if err == nil {
		err = signer.appendViaKeeper(ctx, s, build)
	}
	if err == nil {
		proved, err = signer.deps.Ledger.Prove(context.WithoutCancel(ctx), e.Author, e.Index)
	}
	return out, proved, err
}

// completeProposal signs prop, and returns it if it can follow the keeper's head.
func (signer *Signer) completeProposal(
	ctx context.Context, head keeper.Head, prop *ledger.Proposal,
) (b keeper.Batch, _ error) {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if _, err := prop.Sign(signer.deps.Me.Key); err != nil && !errors.Is(err, ledger.ErrBadSignature) {
		return b, err
	}
	said, err := prop.Verify()
	switch {
	case err != nil:
		return b, WrapBadEntry(err)
	case !said.IsComplete():
		return b, fmt.Errorf("%w: the entry has %d of %d signatures, the checkpoint %d",
			ledger.ErrUnsigned, len(said.Signed), said.Must, len(said.Confirmed))
	case said.Entry.Index != head.Size:
		return b, fmt.Errorf("%w: the proposal is for entry %d, the next is %d", ledger.ErrConflict, said.Entry.Index, head.Size)
	}
	b = keeper.Batch{First: head.Size, Leaves: [][]byte{prop.Entry}, Checkpoint: prop.Checkpoint}
	return b, signer.checkReadyAt(ctx, head)
}

// appendProposalHere signs prop, whose entry is e, and appends it without a keeper.
func (signer *Signer) appendProposalHere(
	ctx context.Context, prop *ledger.Proposal, e *ledger.Entry, changesKeys bool,
) (*ledger.Proved, error) {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	me := signer.deps.Me
	_, recovers := e.Statement.(*ledger.Recover) // its signers have agreed to void all later entries
	if err := signer.ensureReady(ctx, checkOptions{withoutMissing: recovers}); err != nil {
		return nil, err
	}
	if changesKeys && !recovers {
		if err := signer.checkNoForeignProtective(ctx); err != nil { // the proposal may be older than the fork
			return nil, err
		}
	}
	key := me.Key
	if changesKeys {
		if next, err := me.Files.Next(); err == nil {
			key = next
		}
	} else if err := signer.checkAnswered(ctx); err != nil {
		return nil, err
	}
	if _, err := prop.Sign(key); err != nil && !errors.Is(err, ledger.ErrBadSignature) { // our key may not be a signer
		return nil, err
	}
	proved, err := signer.deps.Ledger.AppendProposal(ctx, prop)
	if err != nil {
		return nil, api.SpaceError(WrapBadEntry(err))
	}
	if changesKeys {
		if key, err = signer.settleKeyFiles(); err == nil {
			signer.setKey(key)
			err = me.Restored.Settle() // the log is complete, or the rest was given up
		}
		signer.updateIdentity()
	}
	return proved, errors.Join(err, signer.indexOwn(ctx, proved))
}

// CheckSingleKey returns ErrNeedsOthers if one key alone cannot sign for this node's author. If change is true, it
// checks for a key change. Otherwise it checks for an ordinary log entry, and also fails if the log is frozen.
func (signer *Signer) CheckSingleKey(change bool) error {
	if f, err := signer.deps.Ledger.Fault(signer.deps.Me.ID); err == nil && !change && !f.Final() {
		return fmt.Errorf("%w: its first %d entries stay valid", api.ErrOwnFrozen, f.Common)
	}
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	must := keys.Threshold
	if change {
		must = keys.NextThreshold
	}
	if must > 1 {
		return fmt.Errorf("%w: %d keys", api.ErrNeedsOthers, must)
	}
	return nil
}
