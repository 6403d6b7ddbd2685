package signing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// maxAtomicEntries limits how many log entries a key change appends at once, so that they fit a database transaction.
const maxAtomicEntries = 1000

// A FounderKey replaces the key with which the founder of a private network authenticates to the other members.
type FounderKey interface {
	// StageFounderKey saves a new membership key for the network's founder. It returns the log statements that add
	// this key to the member list and remove the founder's earlier keys.
	StageFounderKey() ([]ledger.Statement, error)
	// RemovesFounderKey reports whether e removes one of the founder's earlier keys from the network's member list.
	RemovesFounderKey(e *ledger.Entry) bool
}

// A rekeyPlan says what a change of keys adds to the log, besides the new keys.
type rekeyPlan struct {
	voidFrom  *uint64 // index of the first log entry to invalidate; nil to keep all
	signAgain []ledger.Statement
}

// RotateKeys replaces the author's keys with new ones that no backup or clone of the data directory has. If the author
// founded this private network, it also replaces their membership key. If the log has forked, the other history stops
// counting, so RotateKeys signs all its protective entries again. RecoverKeys can select among them.
func (signer *Signer) RotateKeys(ctx context.Context) (api.AuthorStatus, error) {
	return signer.rekey(ctx, checkOptions{besideCopy: true}, func() (rekeyPlan, error) {
		if err := signer.checkRotation(1); err != nil {
			return rekeyPlan{}, err
		}
		signAgain, err := signer.foreignProtective(ctx)
		return rekeyPlan{signAgain: signAgain}, err
	})
}

// RetireAuthor ends this author's log, for good. It fails if that would undo protective entries of another history.
func (signer *Signer) RetireAuthor(ctx context.Context) (api.AuthorStatus, error) {
	return signer.changeKeys(ctx, checkOptions{}, func(next ledger.Key) ([]ledger.Draft, error) {
		if err := signer.checkNoForeignProtective(ctx); err != nil {
			return nil, err
		}
		last := ledger.KeySet{Keys: []ledger.PublicKey{next.Public()}, Threshold: 1}
		return signedBy(next, &ledger.Retire{KeySet: last}), nil
	})
}

// rekey replaces the author's keys with keys that no copy of the data directory has. That takes two rotations: the
// first must use the successor key declared in advance, which every copy has, and the second switches to a fresh key.
// rekey calls makePlan with appendMu held, once the local log is up to date.
func (signer *Signer) rekey(
	ctx context.Context, opts checkOptions, makePlan func() (rekeyPlan, error),
) (api.AuthorStatus, error) {
	signer.findCopies(ctx) // a copy may have changed the keys already
	return signer.changeKeys(ctx, opts, func(next ledger.Key) ([]ledger.Draft, error) {
		plan, err := makePlan()
		if err != nil {
			return nil, err
		}
		signing, successor, err := signer.deps.Me.Files.Stage()
		if err != nil {
			return nil, fmt.Errorf("creating new keys: %w", err)
		}
		var founder []ledger.Statement
		if signer.deps.FounderKey != nil {
			if founder, err = signer.deps.FounderKey.StageFounderKey(); err != nil {
				return nil, fmt.Errorf("creating a new member key: %w", err)
			}
		}
		return slices.Concat(
			signedBy(next, plan.keyEvent(singleKey(next, signing))),
			signedBy(signing, &ledger.Rotate{KeySet: singleKey(signing, successor)}),
			signedBy(signing, founder...), // first, because the first member that is not void is the founder
			signedBy(signing, plan.signAgain...),
		), nil
	})
}

func (p rekeyPlan) keyEvent(to ledger.KeySet) ledger.Statement {
	if p.voidFrom == nil {
		return &ledger.Rotate{KeySet: to}
	}
	return &ledger.Recover{KeySet: to, VoidFrom: *p.voidFrom}
}

func singleKey(signing, next ledger.Key) ledger.KeySet {
	return ledger.KeySet{
		Keys:          []ledger.PublicKey{signing.Public()},
		Threshold:     1,
		Next:          []string{next.Public().Fingerprint()},
		NextThreshold: 1,
	}
}

func signedBy(key ledger.Key, statements ...ledger.Statement) []ledger.Draft {
	drafts := make([]ledger.Draft, len(statements))
	for i, st := range statements {
		drafts[i] = ledger.Draft{Statement: st, Keys: []ledger.Key{key}}
	}
	return drafts
}

// A keyChangeFunc builds the log entries for a key change. The first entry must change the keys and be signed with
// next, the author's declared successor key. The key that signs the last entry becomes the node's signing key.
type keyChangeFunc func(next ledger.Key) ([]ledger.Draft, error)

// changeKeys appends and announces a change of keys. After a crash, the next start makes the key files match the log.
func (signer *Signer) changeKeys(ctx context.Context, opts checkOptions, change keyChangeFunc) (api.AuthorStatus, error) {
	event, err := signer.commitKeyChange(ctx, opts, change)
	if event != nil {
		signer.Gossip(ctx, event)
	}
	if err != nil {
		return api.AuthorStatus{}, api.SpaceError(WrapBadEntry(err))
	}
	return signer.Author(ctx, authorlog.SelfAuthor)
}

// commitKeyChange appends the entries that change builds to this node's log, and switches to the new signing key. Once
// the first entry is committed it returns that entry, even if a later step fails.
func (signer *Signer) commitKeyChange(
	ctx context.Context, opts checkOptions, change keyChangeFunc,
) (*ledger.Proved, error) {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	next, err := signer.nextKey(ctx, opts)
	if err != nil {
		return nil, err
	}
	drafts, err := change(next)
	if err != nil {
		return nil, err
	}
	me := signer.deps.Me
	wasFrozen := signer.deps.Validator.IsFrozen(me.ID)
	proved, err := signer.deps.Ledger.AppendUnguarded(ctx, me.ID, drafts[:min(len(drafts), maxAtomicEntries)])
	if err != nil {
		return nil, err
	}

	ctx = context.WithoutCancel(ctx)
	signer.setKey(drafts[len(drafts)-1].Keys[0])
	_, err = signer.settleKeyFiles()
	errs := []error{err, me.Restored.Settle()} // the log is complete, or the rest was given up
	signer.updateIdentity()
	for rest := range slices.Chunk(drafts[len(proved):], maxAtomicEntries) {
		more, err := signer.deps.Ledger.AppendUnguarded(ctx, me.ID, rest)
		proved, errs = append(proved, more...), append(errs, err)
	}
	if wasFrozen {
		err = signer.deps.Catalog.Reindex(ctx, me.ID)
	} else {
		_, err = signer.deps.Catalog.IndexLog(ctx, me.ID, proved[0].Index, proved[len(proved)-1].Index+1)
	}
	return proved[0], errors.Join(append(errs, err)...)
}

// nextKey returns the author's declared successor key, or an error if that key alone cannot authorize a key change.
// The caller must hold appendMu.
func (signer *Signer) nextKey(ctx context.Context, opts checkOptions) (ledger.Key, error) {
	if err := signer.ensureReady(ctx, opts); err != nil {
		return ledger.Key{}, err
	}
	switch retired, err := signer.IsRetired(signer.deps.Me.ID); {
	case err != nil:
		return ledger.Key{}, err
	case retired:
		return ledger.Key{}, ledger.ErrRetired
	}
	if err := signer.CheckSingleKey(true); err != nil {
		return ledger.Key{}, err
	}
	if _, err := signer.settleKeyFiles(); err != nil { // or staging could overwrite keys that the log names
		return ledger.Key{}, err
	}
	next, err := signer.deps.Me.Files.Next()
	if err != nil {
		return ledger.Key{}, fmt.Errorf("reading the next key: %w", err)
	}
	return next, nil
}

// settleKeyFiles makes the key files match the log, and returns the signing key.
func (signer *Signer) settleKeyFiles() (ledger.Key, error) {
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil {
		return ledger.Key{}, err
	}
	return signer.deps.Me.Files.Settle(keys)
}
