package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// RecoverRequest asks to change the keys after the signing key was stolen, or signed two histories.
type RecoverRequest struct {
	// VoidFrom is the first entry to revoke. Nil: in a frozen log, the first one that its two
	// histories do not have in common; with WithoutMissing and Alone, none.
	VoidFrom *uint64 `json:"void_from,omitempty"`
	// WithoutMissing gives up entries of the log that others have seen, but that nobody provides.
	WithoutMissing bool `json:"without_missing,omitempty"`
	// Alone lets only this node continue, and no copy of its data directory. The keys change twice, to
	// one that no copy has.
	Alone bool `json:"alone,omitempty"`
}

// Recovered shows who signs for the author now, and what was revoked.
type Recovered struct {
	AuthorStatus
	VoidFrom uint64     `json:"void_from"`
	Dropped  []LogEntry `json:"dropped"` // entries that no longer count, the first 1,000 of them
}

// maxDropped bounds the list in Recovered.
const maxDropped = 1000

// RecoverKeys makes the next key the one that signs, as RotateKeys does, and
// takes entries back. The log goes on here and everywhere else, also where it is
// frozen: the key that the author had committed to decides which history stands.
func (signer *Signer) RecoverKeys(ctx context.Context, req RecoverRequest) (Recovered, error) {
	ctx = context.WithValue(ctx, ignoreCopyKey{}, true) // who recovers decides which one goes on
	if req.WithoutMissing {
		ctx = context.WithValue(ctx, ignoreMissingKey{}, true)
	}
	out := Recovered{Dropped: []LogEntry{}}
	var err error
	out.AuthorStatus, err = signer.changeKeys(ctx, true, func(next ledger.Key, to ledger.KeySet) (*ledger.Proved, error) {
		var err error
		if out.VoidFrom, err = signer.voidFrom(req); err != nil {
			return nil, err
		}
		if out.Dropped, err = signer.entriesFrom(ctx, out.VoidFrom); err != nil {
			return nil, err
		}
		return signer.deps.Ledger.Recover(ctx, signer.deps.Me.ID, []ledger.Key{next}, to, out.VoidFrom)
	})
	if err == nil && req.Alone {
		out.AuthorStatus, err = rotate(ctx, signer)
	}
	if err != nil {
		return Recovered{}, err
	}
	return out, nil
}

// voidFrom is the first entry to take back.
func (signer *Signer) voidFrom(req RecoverRequest) (uint64, error) {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return 0, err
	}
	fault, err := signer.deps.Ledger.Fault(signer.deps.Me.ID)
	switch {
	case err != nil && !errors.Is(err, ledger.ErrNotFound):
		return 0, err
	case req.VoidFrom != nil:
		return *req.VoidFrom, nil
	case err == nil:
		return min(fault.Common, head.Size), nil
	case req.WithoutMissing, req.Alone:
		return head.Size, nil
	}
	return 0, fmt.Errorf("%w: the log is not frozen, so name the first entry to revoke", errdefs.ErrBadRequest)
}

// entriesFrom lists the entries of this author's log from an index on.
func (signer *Signer) entriesFrom(ctx context.Context, from uint64) ([]LogEntry, error) {
	dropped := []LogEntry{}
	err := signer.deps.Ledger.EntriesOf(ctx, signer.deps.Me.ID, from, func(e *ledger.Entry) error {
		if len(dropped) == maxDropped {
			return nil
		}
		entry, err := EntryOf(e)
		entry.Statement = nil
		dropped = append(dropped, entry)
		return err
	})
	return dropped, err
}
