package signing

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/internal/keepers"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/release/keeper"
)

// Appended is an entry that was added to this author's log, or a proposal for one.
type Appended struct {
	Type     string `json:"type"` // entry type
	What     string `json:"what"` // one-line summary
	Author   string `json:"author"`
	Entry    uint64 `json:"entry"`
	Existed  bool   `json:"existed,omitempty"`  // nothing was added, because the log already had an equivalent entry
	Proposal string `json:"proposal,omitempty"` // the proposed entry for other key holders to sign, if none was added
	Image    string `json:"image,omitempty"`    // the endorsed image, as REPOSITORY@DIGEST
	Text     string `json:"text,omitempty"`     // the text to sign with an OpenPGP key, if requested
}

// SignOptions are the options common to all signing requests.
type SignOptions struct {
	Propose bool `json:"propose,omitempty"` // makes a proposal for others to sign, and adds nothing to the log
	// Keeper is the address of the node that must store the entry first, or "none". The default is the node's setting.
	Keeper string `json:"keeper,omitempty"`
}

// Way is an alias of SignOptions. Requests embed it under this name, which is part of the public API.
type Way = SignOptions

// AppendStatement appends st to this node's log and gossips it. It first calls findExisting, and appends nothing if
// that returns the index of an equivalent entry.
func (signer *Signer) AppendStatement(ctx context.Context, st ledger.Statement, opts SignOptions, findExisting func() (uint64, bool, error)) (Appended, error) {
	out, p, err := signer.appendIfNew(ctx, st, opts, findExisting)
	if p != nil {
		signer.Gossip(ctx, p)
	}
	return out, err
}

// appendAndProve is AppendStatement for entries that the caller announces. It also returns the new or existing entry
// with its proof, or nil for a proposal.
func (signer *Signer) appendAndProve(
	ctx context.Context, st ledger.Statement, opts SignOptions, findExisting func() (uint64, bool, error),
) (Appended, *ledger.Proved, error) {
	out, p, err := signer.appendIfNew(ctx, st, opts, findExisting)
	switch {
	case err != nil && p != nil: // the entry is committed; the next start indexes it
		signer.log.Warn("your new entry is missing from the search index", "entry", p.Index, "err", err)
		err = nil
	case err == nil && out.Existed:
		p, err = signer.deps.Ledger.Prove(ctx, signer.deps.Me.ID, out.Entry)
	}
	return out, p, err
}

// A Pending is a statement for [Signer.AppendAll].
type Pending struct {
	Statement ledger.Statement
	// FindExisting returns the index of an equivalent entry, if the log has one.
	FindExisting func() (uint64, bool, error)

	Proved  *ledger.Proved // the entry, once it is in the log
	Existed bool
}

// AppendAll appends the statements that the log lacks, through the keeper of s unless that is nil. The caller
// announces the releases among them, once it can seed their images.
func (signer *Signer) AppendAll(ctx context.Context, s *keeper.Session, all []*Pending) error {
	if s != nil {
		return signer.appendBatches(ctx, s, all)
	}
	for _, p := range all {
		out, proved, err := signer.appendAndProve(ctx, p.Statement, SignOptions{Keeper: keepers.None}, p.FindExisting)
		if err != nil {
			return err
		}
		p.Proved, p.Existed = proved, out.Existed
		if !out.Existed && out.Type != ledger.TypeRelease {
			signer.Gossip(ctx, proved)
		}
	}
	return nil
}

// appendIfNew appends a statement to this node's log without announcing it to peers. Once the entry is in the log it is
// returned, even with an error.
func (signer *Signer) appendIfNew(
	ctx context.Context, st ledger.Statement, opts SignOptions, findExisting func() (uint64, bool, error),
) (Appended, *ledger.Proved, error) {
	out := Appended{Type: st.Type(), What: authorlog.DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	s, err := signer.OpenKeeper(ctx, opts)
	if err != nil {
		return out, nil, err
	}
	if s != nil {
		defer s.Close()
		p := &Pending{Statement: st, FindExisting: findExisting}
		if err := signer.appendBatches(ctx, s, []*Pending{p}); err != nil {
			return out, nil, err
		}
		out.Entry, out.Existed = p.Proved.Index, p.Existed
		return out, p.Proved, nil
	}
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if err := signer.ensureReady(ctx, checkOptions{}); err != nil {
		return out, nil, err
	}
	if out.Entry, out.Existed, err = findExisting(); err != nil || out.Existed {
		return out, nil, err
	}
	if opts.Propose {
		out, err := signer.propose(ctx, st, signer.deps.Me.Key)
		return out, nil, err
	}
	p, err := signer.commit(ctx, st)
	if p != nil {
		out.Entry = p.Index
	}
	return out, p, err
}

// commit signs, appends and indexes st. Once the entry is in the log it is returned, even with an error. The caller
// holds appendMu, and has checked that the log is complete.
func (signer *Signer) commit(ctx context.Context, st ledger.Statement) (*ledger.Proved, error) {
	if err := cmp.Or(signer.CheckSingleKey(false), signer.checkAnswered(ctx)); err != nil {
		return nil, err
	}
	proved, err := signer.deps.Ledger.AppendUnguarded(ctx, signer.deps.Me.ID, signedBy(signer.deps.Me.Key, st))
	if err != nil {
		return nil, errdefs.SpaceError(WrapBadEntry(err))
	}
	return proved[0], signer.indexOwn(ctx, proved[0])
}

// signMembership appends the entry that declares membership in a private network to this node's log, if it is needed.
func (signer *Signer) signMembership(ctx context.Context) error {
	if signer.deps.Membership == nil {
		return nil
	}
	st, err := signer.deps.Membership(ctx)
	if st == nil || err != nil || signer.deps.Validator.IsFrozen(signer.deps.Me.ID) {
		return err
	}
	p, err := signer.commit(ctx, st)
	if p != nil {
		signer.Gossip(ctx, p)
	}
	return err
}
