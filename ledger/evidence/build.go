package evidence

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Log gives access to the local logs that fork proofs are built from. *ledger.Ledger implements it.
type Log interface {
	Head(author ledger.AuthorID) (ledger.Head, error)
	Prove(ctx context.Context, author ledger.AuthorID, index uint64) (*ledger.Proved, error)
	Hashes(author ledger.AuthorID, indexes []int64) ([]tlog.Hash, error)
}

// FromCheckpoint builds a fork proof from the local log and a contradicting checkpoint. It returns ErrNoFork if the
// checkpoint is consistent with the local log, or is for a longer log.
func FromCheckpoint(ctx context.Context, l Log, author ledger.AuthorID, theirs []byte) (*Proof, error) {
	ours, err := l.Prove(ctx, author, 0)
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	return complete(l, author, &Proof{Proved: ours, Checkpoint: theirs})
}

// FromProved builds a fork proof from the local log and theirs, whose checkpoint or entry contradicts it. It returns
// ErrNoFork if no contradiction can be shown.
func FromProved(ctx context.Context, l Log, theirs *ledger.Proved) (*Proof, error) {
	author := theirs.Author()
	head, err := l.Head(author)
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	index := uint64(0)
	if theirs.Index < head.Size {
		index = theirs.Index
	}
	ours, err := l.Prove(ctx, author, index)
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	return complete(l, author, &Proof{Proved: ours, Other: theirs})
}

// complete verifies p, first adding a consistency proof from the local log if that is needed to show the fork.
func complete(l Log, author ledger.AuthorID, p *Proof) (*Proof, error) {
	_, ours, err := p.Proved.Verify()
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	theirs, err := p.verifyOther()
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	if _, err := p.Verify(); err == nil || !errors.Is(err, ErrNoFork) {
		return p, err
	}
	if theirs.Size == 0 || theirs.Size >= ours.Size {
		return nil, fmt.Errorf("proving fork: %w", ErrNoFork)
	}
	return p.setConsistency(theirs.Size, ours.Size, tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		return l.Hashes(author, indexes)
	}))
}

// setConsistency sets p.Prefix to the Merkle root of a log's first older entries, and p.Growth to the consistency
// proof from there to its first newer entries. hashes reads that log's tree. It then verifies and returns p.
func (p *Proof) setConsistency(older, newer uint64, hashes tlog.HashReader) (*Proof, error) {
	var err error
	if p.Prefix, err = tlog.TreeHash(int64(older), hashes); err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	if p.Growth, err = tlog.ProveTree(int64(newer), int64(older), hashes); err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	if _, err := p.Verify(); err != nil {
		return nil, err
	}
	return p, nil
}

// FromRange builds a fork proof, including the common prefix, from the local log and another history. That history
// matches the local log before index first, and continues with leaves up to the checkpoint theirs. FromRange returns
// ErrNoFork if the two are consistent.
func FromRange(ctx context.Context, l Log, author ledger.AuthorID, first uint64, leaves [][]byte, theirs []byte) (*Proof, error) {
	ours, err := l.Prove(ctx, author, 0)
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	_, head, err := ours.Verify()
	if err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	if first > head.Size {
		return nil, fmt.Errorf("proving fork: %w", ledger.ErrBadRange)
	}
	spliced := &splicedHashes{log: l, author: author, first: tlog.StoredHashCount(int64(first))}
	for i, leaf := range leaves {
		stored, err := tlog.StoredHashes(int64(first)+int64(i), leaf, spliced)
		if err != nil {
			return nil, fmt.Errorf("proving fork: %w", err)
		}
		spliced.hashes = append(spliced.hashes, stored...)
	}
	here := tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) { return l.Hashes(author, indexes) })
	sides := [2]history{{here, head.Size}, {spliced, first + uint64(len(leaves))}}
	p := &Proof{Proved: ours, Checkpoint: theirs}
	other, err := p.verifyOther()
	if err != nil || hasKeyEvent(author, first, leaves) { // signed by keys that the local log lacks
		if p, err = proveOther(ours, author, first, leaves, theirs, sides[1]); err != nil {
			return nil, fmt.Errorf("proving fork: %w", err)
		}
		if other, err = p.verifyOther(); err != nil {
			return nil, fmt.Errorf("proving fork: %w", err)
		}
	}
	if other.Size != sides[1].size {
		return nil, fmt.Errorf("proving fork: %w", ledger.ErrBadRange)
	}
	if p.Common, err = findCommon(first, sides); err != nil {
		return nil, fmt.Errorf("proving fork: %w", err)
	}
	older, newer := other.Size, sides[0]
	if other.Size > head.Size {
		older, newer = head.Size, sides[1]
	}
	if older == newer.size || other.Size == head.Size {
		_, err = p.Verify()
		return p, err
	}
	return p.setConsistency(older, newer.size, newer)
}

func hasKeyEvent(author ledger.AuthorID, first uint64, leaves [][]byte) bool {
	for i, leaf := range leaves {
		if e, err := ledger.DecodeEntry(author, first+uint64(i), leaf); err == nil && isKeyEvent(e) {
			return true
		}
	}
	return false
}

// proveOther builds a proof that the author signed two conflicting versions of a log, for the case that the other
// version changes the author's keys. ours is an entry of the local version. leaves are the other version's entries
// from index first, and theirs is its signed checkpoint. other holds that version's size and Merkle hashes.
func proveOther(ours *ledger.Proved, author ledger.AuthorID, first uint64, leaves [][]byte, theirs []byte, other history) (*Proof, error) {
	side := &ledger.Proved{Inception: ours.Inception, Entry: ours.Inception, Checkpoint: theirs}
	var err error
	if side.Proof, err = tlog.ProveRecord(int64(other.size), 0, other); err != nil {
		return nil, err
	}
	for _, event := range keyEvents(ours) {
		if event.Index >= first {
			break
		}
		side.KeyEvents = append(side.KeyEvents, event)
	}
	for i, leaf := range leaves {
		e, err := ledger.DecodeEntry(author, first+uint64(i), leaf)
		if err != nil {
			return nil, err
		}
		if isKeyEvent(e) {
			side.KeyEvents = append(side.KeyEvents, ledger.KeyEvent{Index: e.Index, Entry: leaf})
		}
	}
	for i, event := range side.KeyEvents {
		if side.KeyEvents[i].Proof, err = tlog.ProveRecord(int64(other.size), int64(event.Index), other); err != nil {
			return nil, err
		}
	}
	return &Proof{Proved: ours, Other: side}, nil
}

// splicedHashes serves the tree hashes of a history that consists of a prefix of the local log and further leaves.
type splicedHashes struct {
	log    Log
	author ledger.AuthorID
	first  int64 // position of hashes[0] among the log's Merkle hashes, as tlog.StoredHashIndex numbers them
	hashes []tlog.Hash
}

// ReadHashes implements tlog.HashReader.
func (s *splicedHashes) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		if index >= s.first {
			if index-s.first >= int64(len(s.hashes)) {
				return nil, ledger.ErrNotFound
			}
			out[i] = s.hashes[index-s.first]
			continue
		}
		stored, err := s.log.Hashes(s.author, []int64{index})
		if err != nil {
			return nil, err
		}
		out[i] = stored[0]
	}
	return out, nil
}
