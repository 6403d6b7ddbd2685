package evidence

import (
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Proof shows that an author signed two contradictory histories. Exactly one of Other and Checkpoint is set.
type Proof struct {
	Proved     *ledger.Proved
	Other      *ledger.Proved
	Checkpoint []byte // checkpoint of the log version that conflicts with Proved, as a signed note

	// Growth is a consistency proof that the longer of two conflicting versions of a log had the Merkle root Prefix at
	// the shorter one's size. Growth and Prefix are set only if they are needed to show the conflict.
	Growth []tlog.Hash
	Prefix tlog.Hash

	// Common proves how many leading entries the two conflicting versions of the log share. It is optional.
	Common *Common
}

// Fork describes the conflict that a verified Proof shows.
type Fork struct {
	Author       ledger.AuthorID
	Older, Newer Side // the shorter and the longer of the two conflicting versions of the log

	// Diverged is a log size at which the two conflicting versions of the log differ: they have fewer than Diverged
	// entries in common.
	Diverged uint64

	// Common is the number of leading entries that both versions of the log share, or 0 if it is not proven.
	Common uint64

	// Superseded is true if one version of the log has rotated to the successor keys that the author announced in
	// advance. That version is the valid one, and the author is not blamed for the fork.
	Superseded bool

	// Final is true if the two versions of the log change the author's keys in conflicting ways, so that the fork can
	// never be resolved.
	Final bool
}

// Stand returns the maximum number of leading log entries that remain valid after the fork.
func (f *Fork) Stand() uint64 {
	if f.Common > 0 {
		return f.Common
	}
	return max(f.Diverged, 2) - 1 // entry 0 defines the author, so it is always shared
}

// Side is one of the two conflicting versions of a log in a [Fork]. Both were signed with the author's keys.
type Side struct {
	ledger.Checkpoint
	Keys ledger.KeyState // the checkpoint's signing keys, according to this version of the log
}

// Verify checks the self-contained proof and returns the fork that it shows. It returns ErrNoFork if both sides are
// valid but do not conflict.
func (p *Proof) Verify() (*Fork, error) {
	if p.Proved == nil || (p.Other == nil) == (p.Checkpoint == nil) {
		return nil, fmt.Errorf("verifying fork proof: %w: want two sides", ErrMalformed)
	}
	a, err := verifySide(p.Proved)
	if err != nil {
		return nil, fmt.Errorf("verifying fork proof: %w", err)
	}
	b, err := p.verifyOther()
	if err != nil {
		return nil, fmt.Errorf("verifying fork proof: %w", err)
	}
	if a.Origin != b.Origin {
		return nil, fmt.Errorf("verifying fork proof: %w: they are of two logs", ErrNoFork)
	}
	fork := &Fork{Author: p.Proved.Author()}
	if p.Common != nil {
		if err := p.Common.verify([2]ledger.Checkpoint{a.Checkpoint, b.Checkpoint}); err != nil {
			return nil, fmt.Errorf("verifying fork proof: %w", err)
		}
		fork.Common = p.Common.Size
	}
	if p.Other != nil {
		fork.Superseded, fork.Final = succession(p.Proved, p.Other)
	} else if len(keyEvents(p.Proved)) > 0 { // the bare checkpoint may predate the last key event
		fork.Superseded = p.supersedesOther(b)
	}
	if a.Size > b.Size {
		a, b = b, a
	}
	diverged, err := p.findConflict(a.Checkpoint, b.Checkpoint)
	if err != nil {
		return nil, fmt.Errorf("verifying fork proof: %w", err)
	}
	fork.Older, fork.Newer, fork.Diverged = a, b, diverged
	return fork, nil
}

// supersedesOther reports whether the version of the log in p.Proved changes the author's keys after the point where
// other ends, and so takes precedence. other is the conflicting version, known only by its checkpoint.
func (p *Proof) supersedesOther(other Side) bool {
	events := keyEvents(p.Proved)
	return other.Size <= events[len(events)-1].Index
}

func verifySide(p *ledger.Proved) (Side, error) {
	_, c, err := p.Verify()
	if err != nil {
		return Side{}, err
	}
	keys, err := p.KeysAt(c.Size)
	return Side{c, keys}, err
}

func (p *Proof) verifyOther() (Side, error) {
	if p.Other != nil {
		return verifySide(p.Other)
	}
	c, err := p.Proved.VerifyOther(p.Checkpoint)
	if err != nil {
		return Side{}, err
	}
	keys, err := p.Proved.KeysAt(c.Size)
	return Side{c, keys}, err
}

// findConflict returns a log size at which two verified checkpoints provably differ, or ErrNoFork. older must not be
// larger than newer.
func (p *Proof) findConflict(older, newer ledger.Checkpoint) (uint64, error) {
	switch {
	case older.Size == newer.Size && older.Root != newer.Root:
		return older.Size, nil
	case len(p.Growth) > 0:
		then := ledger.Checkpoint{Size: older.Size, Root: p.Prefix}
		if err := ledger.CheckConsistency(p.Growth, then, newer); err != nil {
			return 0, err
		}
		if older.Size < newer.Size && older.Root != p.Prefix {
			return older.Size, nil
		}
	case p.Other != nil && p.Other.Index == p.Proved.Index && string(p.Other.Entry) != string(p.Proved.Entry):
		return p.Proved.Index + 1, nil
	}
	return 0, ErrNoFork
}
