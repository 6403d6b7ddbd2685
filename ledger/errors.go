package ledger

import (
	"errors"
	"fmt"
)

// Sentinel errors. Errors returned by this package wrap one of them.
var (
	ErrBadAuthor     = errors.New("not an author id")
	ErrBadKey        = errors.New("not a usable key")
	ErrBadEntry      = errors.New("malformed ledger entry")
	ErrBadSignature  = errors.New("signature does not verify")
	ErrBadCheckpoint = errors.New("malformed checkpoint")
	ErrBadProof      = errors.New("proof does not verify")
	ErrBadRange      = errors.New("entries do not add up to the signed checkpoint")
	ErrWrongAuthor   = errors.New("entry belongs to another author")
	ErrWrongNetwork  = errors.New("author belongs to another network")
	ErrTooLarge      = errors.New("larger than the ledger allows")
	ErrUnknownAuthor = errors.New("no log of this author is known here")
	ErrNotFound      = errors.New("no such entry in the log")
	ErrConflict      = errors.New("log has changed in the meantime")
	ErrGap           = errors.New("entries before these are missing")
	ErrShrunk        = errors.New("log has fewer entries than were seen before")
	ErrWrongState    = errors.New("entry commits to a wrong state of the log")
	ErrRetired       = errors.New("author has ended the log")
	ErrTransferred   = errors.New("repository belongs to another author")
	ErrRevoked       = errors.New("author has revoked this")
	ErrFrozen        = errors.New("log is frozen, because its author provably broke the rules")
	ErrSuperseded    = errors.New("history was abandoned: the author's next keys chose another one")
	ErrFork          = errors.New("author signed two histories that contradict each other")
)

// A ForkError holds two contradictory checkpoints, both signed by the author. It matches ErrFork.
type ForkError struct {
	Author       AuthorID
	Ours, Theirs []byte // the local and the received checkpoint, as signed notes
}

func (e *ForkError) Error() string { return fmt.Sprintf("log of %s: %v", e.Author, ErrFork) }

func (e *ForkError) Is(target error) bool { return target == ErrFork }

// Behind is returned when a valid proof refers to a longer log than the local copy. Consistency cannot be checked
// until the entries from Have to Want are added with Extend.
type Behind struct {
	Author     AuthorID
	Have, Want uint64 // entry counts of the local log and of the proof's log

	// Keys is true if the proof contains a change of the author's keys that the local log lacks. The proof's version
	// of the log then takes precedence, even if it contradicts the local copy.
	Keys bool
}

func (e *Behind) Error() string {
	return fmt.Sprintf("log of %s has %d entries, this node has %d", e.Author, e.Want, e.Have)
}
