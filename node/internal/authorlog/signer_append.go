package authorlog

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Appended is an entry that was added to this author's log, or a proposal for one.
type Appended struct {
	Type     string `json:"type"` // of the entry
	What     string `json:"what"` // what it says, in one line
	Author   string `json:"author"`
	Entry    uint64 `json:"entry"`
	Existed  bool   `json:"existed,omitempty"`  // the log already said so
	Proposal string `json:"proposal,omitempty"` // made for others to sign, instead of an entry
	Image    string `json:"image,omitempty"`    // the endorsed image, as REPOSITORY@DIGEST
	Text     string `json:"text,omitempty"`     // what an OpenPGP key has to sign for it, if that was requested
}

// SignOptions are how something is signed.
type SignOptions struct {
	Propose bool `json:"propose,omitempty"` // makes a proposal for others to sign, and adds nothing to the log
}

// Way is the name by which requests embed SignOptions, and programs set them.
type Way = SignOptions

// AppendStatement adds a statement to this author's log and gossips it, unless the log
// says the same: said tells where, if it does.
func (signer *Signer) AppendStatement(ctx context.Context, st ledger.Statement, opts SignOptions, said func() (uint64, bool, error)) (Appended, error) {
	out, p, err := signer.appendLocked(ctx, st, opts, said)
	if p != nil {
		signer.Gossip(ctx, p)
	}
	return out, err
}

// appendLocked gives the entry as soon as it is in the log, even beside an error.
func (signer *Signer) appendLocked(ctx context.Context, st ledger.Statement, opts SignOptions, said func() (uint64, bool, error)) (Appended, *ledger.Proved, error) {
	signer.AppendMu.Lock()
	defer signer.AppendMu.Unlock()
	out := Appended{Type: st.Type(), What: DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	err := signer.EnsureReady(ctx)
	if err != nil {
		return out, nil, err
	}
	if out.Entry, out.Existed, err = said(); err != nil || out.Existed {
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
