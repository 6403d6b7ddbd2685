package ledger

import (
	"context"

	"golang.org/x/mod/sumdb/tlog"
)

// Head is the newest committed state of a log. A Store never returns a Size of 0, because every log begins with the
// entry that creates its author.
type Head struct {
	Author     AuthorID
	Size       uint64 // number of entries
	Root       tlog.Hash
	Checkpoint []byte // the author's signed note over Size and Root
}

// Fault records an author's proven misbehaviour, which freezes the log. Only the first Common entries stay valid.
type Fault struct {
	Kind     string // human-readable type, such as FaultFork; one line of at most 64 bytes
	Common   uint64 // number of leading log entries that stay valid; all known versions share them
	Evidence []byte // proof in a format given by Kind; at most MaxEvidence bytes
}

// MaxEvidence is the maximum size in bytes of the proof that an author broke a log's rules, such as by forking it.
const MaxEvidence = 2304 << 10

const maxFaultKind = 64

// Fault kinds for an author who signed two conflicting histories of a log. Their Evidence is a fork proof (package
// evidence). The author can resolve a FaultFork by rotating to the next keys, which were announced in advance. A
// FaultKeys fork cannot be resolved, because both histories have already rotated to those keys.
const (
	FaultFork = "two histories"
	FaultKeys = "two successions of keys"
)

// FaultState is the Fault kind for a log entry that gives an incorrect Merkle root for its author's key-value state.
// Its Evidence is that entry as an encoded Proved.
const FaultState = "wrong state"

// Store persists logs. It relies on its caller, a Ledger, to verify all data. It must be safe for concurrent use. Byte
// slices passed in or returned must not be modified afterwards.
//
// Hashes follow golang.org/x/mod/sumdb/tlog: a log of n entries has tlog.StoredHashCount(n) hashes, numbered by
// tlog.StoredHashIndex.
//
// The conformance suite is in ledgertest.
type Store interface {
	// Head returns the log's latest committed head, or ErrUnknownAuthor.
	Head(author AuthorID) (Head, error)

	// Commit atomically and durably appends the entries in leaves at index first, appends their hashes, applies
	// changes (at most one per key) to the author's key-value state, and replaces the head. first must be the log's
	// size (0 for a new author), with or without the uncommitted entries written by Stage. Otherwise Commit returns
	// ErrConflict and changes nothing. If first counts those entries, they are committed too. Any other commit with
	// leaves discards them. Commits to different logs may share a transaction.
	Commit(ctx context.Context, author AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash, changes []Item, head Head) error

	// Leaves returns the entries in the index range [from, to), or ErrNotFound if any is missing.
	Leaves(author AuthorID, from, to uint64) ([][]byte, error)

	// Hashes returns the tree hashes at the given storage indexes, or ErrNotFound if any is missing.
	Hashes(author AuthorID, indexes []int64) ([]tlog.Hash, error)

	// State returns the value of key in the author's key-value state, or ErrNotFound.
	State(author AuthorID, key string) ([]byte, error)

	// States returns a consistent snapshot of the author's state, sorted by key. It is empty for an unknown author.
	States(author AuthorID) ([]Item, error)

	// Replace is like Commit, but first discards the entries from index first on, and any staged entries. It returns
	// ErrConflict and changes nothing unless was is the current head. It is durable on success, but a crash during the
	// call may delete the log.
	Replace(ctx context.Context, author AuthorID, was Head, first uint64, leaves [][]byte, hashes []tlog.Hash, changes []Item, head Head) error

	// SetFault durably records that the author broke the log's rules, replacing any earlier such record.
	SetFault(ctx context.Context, author AuthorID, f Fault) error

	// Fault returns the author's rule violation as recorded by SetFault, or ErrNotFound.
	Fault(author AuthorID) (Fault, error)

	Stager

	// Forget deletes an author's log, fault and staged entries. An unknown author is not an error. After a crash, the
	// log is either intact or gone.
	Forget(ctx context.Context, author AuthorID) error

	// Heads returns up to limit heads of the authors after the given one ("":
	// from the first), in ascending order of their ids.
	Heads(after AuthorID, limit int) ([]Head, error)
}

// Stage describes a log's staged entries: they are verified against a later signed checkpoint, but not committed until
// the rest arrives.
type Stage struct {
	Size   uint64 // number of log entries, counting the uncommitted ones of an unfinished sync
	Bytes  int64  // total bytes of the log entries that are stored but not yet committed
	Target []byte // an encoded entry proof (type Proved) whose checkpoint the unfinished sync is to reach
}

// Stager stores entries beyond a log's head. They are invisible to the other Store methods until they are committed.
type Stager interface {
	// Stage durably stores the log entries in leaves and their hashes at index first, without committing them. st
	// describes all uncommitted entries after the call; a nil st.Target keeps the previous target. first must be the
	// previous Stage.Size, to continue, or the committed log size, to start over. Otherwise Stage returns ErrConflict.
	Stage(ctx context.Context, author AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash, st Stage) error

	// Staged describes the author's log entries that are stored but not committed, or returns ErrNotFound.
	Staged(author AuthorID) (Stage, error)

	// StagedLeaves returns the log entries in the index range [from, to), and StagedHashes returns Merkle tree hashes.
	// Both include the entries that an unfinished sync has stored but not committed.
	StagedLeaves(author AuthorID, from, to uint64) ([][]byte, error)
	StagedHashes(author AuthorID, indexes []int64) ([]tlog.Hash, error)

	// Unstage discards the author's log entries that are stored but not committed.
	Unstage(ctx context.Context, author AuthorID) error
}
