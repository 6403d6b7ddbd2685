package signing

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// AppendStatement appends st to this node's log and gossips it. It first calls findExisting, and appends nothing if
// that returns the index of an equivalent entry.
func (signer *Signer) AppendStatement(ctx context.Context, st ledger.Statement, opts api.Way, findExisting func() (uint64, bool, error)) (api.Said, error) {
	out, p, err := signer.appendAndProve(ctx, st, opts, findExisting)
	if p != nil && !out.Existed {
		signer.Gossip(ctx, p)
	}
	return out, err
}

// appendAndProve is AppendStatement for entries that the caller announces. It also returns the new or existing entry
// with its proof, or nil for a proposal.
func (signer *Signer) appendAndProve(
	ctx context.Context, st ledger.Statement, opts api.Way, findExisting func() (uint64, bool, error),
) (api.Said, *ledger.Proved, error) {
	out := api.Said{Type: st.Type(), What: authorlog.DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	p := &Pending{Statement: st, FindExisting: findExisting}
	s, err := signer.OpenKeeper(ctx, opts)
	if err != nil {
		return out, nil, err
	}
	defer s.Close()
	if opts.Propose {
		proposed, err := signer.proposeIfNew(ctx, p)
		if err != nil || !p.Existed {
			return proposed, nil, err
		}
	} else if err := signer.appendBatch(ctx, s, []*Pending{p}); err != nil {
		return out, nil, err
	}
	out.Entry, out.Existed = p.Proved.Index, p.Existed
	return out, p.Proved, nil
}

// A Pending is a statement for [Signer.AppendAll].
type Pending struct {
	Statement ledger.Statement
	// FindExisting returns the index of an equivalent entry, if the log has one. It sees the log as the entry will
	// find it, and its error stops the append.
	FindExisting func() (uint64, bool, error)

	Proved  *ledger.Proved // the entry, once it is in the log
	Existed bool
}

// MaxAtomic is how many statements at the end of a call of [Signer.AppendAll] enter the log together or not at all.
const MaxAtomic = keeper.MaxBatch - 1 // one more may prove the membership

// AppendAll appends the statements that the log lacks, through the keeper of s unless that is nil. The caller
// announces the releases among them, once it can seed their images.
func (signer *Signer) AppendAll(ctx context.Context, s *keeper.Session, all []*Pending) (err error) {
	for len(all) > 0 {
		batch := all[:(len(all)-1)%MaxAtomic+1] // only the first may be short
		all = all[len(batch):]
		err = signer.appendBatch(ctx, s, batch)
		for _, p := range batch {
			if err != nil {
				p.Proved = nil // a refused entry must never be spread
			} else if s == nil && !p.Existed && p.Statement.Type() != ledger.TypeRelease {
				signer.Gossip(ctx, p.Proved)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckAll returns the error with which [Signer.AppendAll] would now refuse entries without a keeper. It changes
// neither the log nor entries.
func (signer *Signer) CheckAll(ctx context.Context, entries []*Pending) error {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if err := signer.ensureLogComplete(ctx, checkOptions{}); err != nil {
		return err
	}
	if signer.deps.Membership != nil {
		if _, err := signer.deps.Membership(ctx); err != nil {
			return err
		}
	}
	copies := make([]*Pending, len(entries))
	for i, p := range entries {
		copies[i] = new(*p)
	}
	_, statements, err := newAmong(copies, signer.prover(ctx))
	if err != nil || len(statements) == 0 {
		return err
	}
	// The trial's signatures must not leave this function: beside a later entry, they would prove a fork.
	_, err = signer.signHere(ctx, statements, signer.deps.Ledger.SignAll)
	return err
}

// appendBatch appends the new ones among all together, through the keeper of s unless that is nil.
func (signer *Signer) appendBatch(ctx context.Context, s *keeper.Session, all []*Pending) error {
	if s == nil {
		return signer.appendHere(ctx, all)
	}
	if UsesProofs(s) {
		return signer.appendFromProofs(ctx, s, all)
	}
	return signer.appendViaKeeper(ctx, s, func() (keeper.Batch, error) { return signer.signBatch(ctx, s.Head, all) })
}

// appendHere appends the new ones among all to this node's log, in one commit.
func (signer *Signer) appendHere(ctx context.Context, all []*Pending) error {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	if err := signer.ensureReady(ctx, checkOptions{}); err != nil {
		return err
	}
	fresh, statements, err := newAmong(all, signer.prover(ctx))
	if err != nil || len(fresh) == 0 {
		return err
	}
	proved, err := signer.commitAll(ctx, statements)
	if proved == nil {
		return err
	}
	if err != nil { // the entries are committed; the next start indexes them
		signer.log.Warn("your new entry is missing from the search index", "entry", proved[0].Index, "err", err)
	}
	for i, p := range fresh {
		p.Proved = proved[i]
	}
	return nil
}

// A proveFunc returns an entry of this author's log with its proof.
type proveFunc func(index uint64) (*ledger.Proved, error)

func (signer *Signer) prover(ctx context.Context) proveFunc {
	return func(index uint64) (*ledger.Proved, error) {
		return signer.deps.Ledger.Prove(ctx, signer.deps.Me.ID, index)
	}
}

// newAmong returns those among all that the log lacks, and their statements. It gives the others their proofs.
func newAmong(all []*Pending, prove proveFunc) (fresh []*Pending, statements []ledger.Statement, err error) {
	for _, p := range all {
		var index uint64
		if index, p.Existed, err = p.FindExisting(); err == nil && p.Existed {
			p.Proved, err = prove(index)
		}
		if err != nil {
			return nil, nil, err
		}
		if !p.Existed {
			fresh, statements = append(fresh, p), append(statements, p.Statement)
		}
	}
	return fresh, statements, nil
}

// commitAll signs, appends and indexes statements, together or not at all. Once the entries are in the log they are
// returned, even with an error. The caller holds appendMu, and has checked that the log is complete.
func (signer *Signer) commitAll(ctx context.Context, all []ledger.Statement) ([]*ledger.Proved, error) {
	proved, err := signer.signHere(ctx, all, signer.deps.Ledger.AppendUnguarded)
	if err != nil {
		return nil, err
	}
	return proved, signer.indexOwn(ctx, proved...)
}

// A signFunc is [ledger.Ledger.AppendUnguarded], or [ledger.Ledger.SignAll] for a trial.
type signFunc func(context.Context, ledger.AuthorID, []ledger.Draft) ([]*ledger.Proved, error)

// signHere passes statements to sign, if this node may sign them without a keeper. The caller holds appendMu.
func (signer *Signer) signHere(ctx context.Context, all []ledger.Statement, sign signFunc) ([]*ledger.Proved, error) {
	if err := cmp.Or(signer.CheckSingleKey(false), signer.checkAnswered(ctx)); err != nil {
		return nil, err
	}
	if err := signer.checkSize(all...); err != nil {
		return nil, err
	}
	proved, err := sign(ctx, signer.deps.Me.ID, signedBy(signer.deps.Me.Key, all...))
	return proved, api.SpaceError(WrapBadEntry(err))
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
	proved, err := signer.commitAll(ctx, []ledger.Statement{st})
	for _, p := range proved {
		signer.Gossip(ctx, p)
	}
	return err
}
