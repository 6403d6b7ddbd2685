package authorlog

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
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
}

// Way is an alias of SignOptions. Requests embed it under this name, which is part of the public API.
type Way = SignOptions

// AppendStatement appends st to this node's log and gossips it. It first calls findExisting, and appends nothing if
// that returns the index of an equivalent entry.
func (signer *Signer) AppendStatement(ctx context.Context, st ledger.Statement, opts SignOptions, findExisting func() (uint64, bool, error)) (Appended, error) {
	out, p, err := signer.appendLocked(ctx, st, opts, findExisting)
	if p != nil {
		signer.Gossip(ctx, p)
	}
	return out, err
}

// appendLocked appends a statement to this node's log without announcing it to peers. It acquires AppendMu. Once the
// entry is in the log it is returned, even with an error.
func (signer *Signer) appendLocked(
	ctx context.Context, st ledger.Statement, opts SignOptions, findExisting func() (uint64, bool, error),
) (Appended, *ledger.Proved, error) {
	signer.AppendMu.Lock()
	defer signer.AppendMu.Unlock()
	out := Appended{Type: st.Type(), What: DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	err := signer.EnsureReady(ctx)
	if err != nil {
		return out, nil, err
	}
	if out.Entry, out.Existed, err = findExisting(); err != nil || out.Existed {
		return out, nil, err
	}
	if opts.Propose {
		out, err := signer.Propose(ctx, st, signer.deps.Me.Key)
		return out, nil, err
	}
	if err := signer.CheckSingleKey(false); err != nil {
		return out, nil, err
	}
	p, err := signer.deps.Ledger.Append(ctx, signer.deps.Me.ID, []ledger.Key{signer.deps.Me.Key}, st)
	if err != nil {
		return out, nil, errdefs.SpaceError(WrapBadEntry(err))
	}
	out.Entry = p.Index
	return out, p, signer.IndexOwn(ctx, p)
}
