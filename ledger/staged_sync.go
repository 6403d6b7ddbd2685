package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// Approach is a resumable sync of a log to a target checkpoint that is far ahead. Entries arrive in parts from
// untrusted peers. Each part is verified against the target, checked as in Extend, and staged durably. The last part
// commits them all atomically. Staged entries survive restarts and are reused for other targets in the same history.
//
// Memory use depends on the part size and the author's state, not on the length of the log.
type Approach struct {
	ledger *Ledger
	author AuthorID
	target []byte // an encoded entry proof (type Proved) whose checkpoint the sync is to reach
	goal   Checkpoint
	note   note
}

// Approach starts or resumes a sync, in several parts, of an author's log up to the checkpoint in to. It returns
// ErrShrunk if the local log has already reached that checkpoint. It also returns any error of [Ledger.Check] for to,
// except *Behind, which is the expected case.
func (l *Ledger) Approach(ctx context.Context, to *Proved) (*Approach, error) {
	_, err := l.Check(to)
	var behind *Behind
	if err == nil {
		return nil, fmt.Errorf("approaching a checkpoint of %s: %w", to.Author(), ErrShrunk)
	}
	if !errors.As(err, &behind) {
		return nil, err
	}
	n, c, err := openCheckpoint(to.Checkpoint, Origin(l.network, to.Author()))
	if err != nil {
		return nil, err
	}
	return &Approach{ledger: l, author: to.Author(), target: to.Encode(), goal: c, note: n}, ctx.Err()
}

// Goal returns the target checkpoint of the sync.
func (a *Approach) Goal() Checkpoint { return a.goal }

// Add verifies and stores leaves, the next log entries of the sync. They stay uncommitted until the log reaches the
// target checkpoint, which done reports. leaves must start at the size that [Ledger.Reached] returns. growth is the
// consistency proof from their end to the target.
//
// ErrBadRange means that leaves do not match the target, because of a faulty sender or a fork. If they match but are
// invalid, the author is at fault and all uncommitted entries are dropped. ErrWrongState also freezes the log.
func (a *Approach) Add(ctx context.Context, leaves [][]byte, growth []tlog.Hash) (done bool, err error) {
	err = a.ledger.withLock(ctx, a.author, func(s *logState) error {
		done, err = a.add(ctx, s, leaves, growth)
		return err
	})
	if err != nil {
		return false, fmt.Errorf("approaching a checkpoint of %s: %w", a.author, err)
	}
	return done, nil
}

func (a *Approach) add(ctx context.Context, s *logState, leaves [][]byte, growth []tlog.Hash) (bool, error) {
	if s.frozen {
		return false, ErrFrozen
	}
	l := a.ledger
	v, err := l.stagedState(ctx, s)
	if err != nil {
		return false, err
	}
	b := &batch{first: v.frontier, frontier: v.frontier.clone(), leaves: leaves, authorState: v.authorState}
	if err := a.covers(b, growth); err != nil {
		return false, err
	}
	s.staged = nil // invalidate the cache until this part is stored
	if v.head.Size == 0 {
		if err := l.checkInception(s.author, leaves); err != nil {
			return false, err
		}
	}
	wrong, err := l.staging().replayPart(ctx, v, b, true)
	if err == nil && wrong != nil {
		err = a.recordStateFault(ctx, s, v, b, wrong, growth)
	}
	if err != nil && ctx.Err() == nil {
		err = errors.Join(err, l.unstage(ctx, s))
	}
	if err != nil {
		return false, err
	}
	if b.frontier.size < a.goal.Size {
		return false, a.stage(ctx, s, v, b)
	}
	return true, a.commit(ctx, s, v, b)
}

// covers returns an error unless the sync's target checkpoint covers the received log entries in b. growth is the
// consistency proof from their end to that checkpoint. covers also adds the entries' Merkle hashes to b.
func (a *Approach) covers(b *batch, growth []tlog.Hash) error {
	if len(b.leaves) == 0 || uint64(len(b.leaves)) > a.goal.Size || b.frontier.size+uint64(len(b.leaves)) > a.goal.Size {
		return fmt.Errorf("%w: %d entries after %d, the checkpoint is over %d", ErrBadRange, len(b.leaves), b.frontier.size, a.goal.Size)
	}
	for _, leaf := range b.leaves {
		if len(leaf) > MaxLeaf {
			return fmt.Errorf("%w: entry of %d bytes, the limit is %d", ErrTooLarge, len(leaf), MaxLeaf)
		}
		b.hashes = append(b.hashes, b.frontier.push(tlog.RecordHash(leaf))...)
	}
	reached := Checkpoint{Size: b.frontier.size, Root: b.frontier.root()}
	if reached.Size == a.goal.Size {
		if reached.Root != a.goal.Root || len(growth) > 0 {
			return ErrBadRange
		}
		return nil
	}
	if err := CheckConsistency(growth, reached, a.goal); err != nil {
		return fmt.Errorf("%w: %w", ErrBadRange, err)
	}
	return nil
}

// stage durably stores the verified entries in b without committing them to the log. s is the log's committed state. v
// is its state including uncommitted entries, and is updated to include b.
func (a *Approach) stage(ctx context.Context, s, v *logState, b *batch) error {
	l := a.ledger
	st, err := l.store.Staged(s.author)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	st.Size = b.frontier.size
	for _, leaf := range b.leaves {
		st.Bytes += int64(len(leaf))
	}
	if string(st.Target) == string(a.target) {
		st.Target = nil
	} else {
		st.Target = a.target
	}
	if err := l.store.Stage(ctx, s.author, v.head.Size, b.leaves, b.hashes, st); err != nil {
		return err
	}
	v.advance(b)
	s.staged = v
	return nil
}

// commit ends the sync. It verifies the target checkpoint's signatures, then commits the final batch b together with
// the batches stored earlier. s is the log's committed state, and v its state including those earlier batches.
func (a *Approach) commit(ctx context.Context, s, v *logState, b *batch) error {
	l := a.ledger
	if err := a.note.verifyCheckpoint(a.goal.Origin, b.authorState.keys.KeyState); err != nil {
		return errors.Join(err, l.unstage(ctx, s))
	}
	head := Head{Author: s.author, Size: b.frontier.size, Root: b.frontier.root(), Checkpoint: a.note.encode()}
	if err := l.store.Commit(ctx, s.author, v.head.Size, b.leaves, b.hashes, b.authorState.changes(), head); err != nil {
		s.loaded = false
		return fmt.Errorf("committing to log of %s: %w", s.author, err)
	}
	b.authorState.commit()
	v.advance(b)
	s.inception, s.events, s.authorState, s.head, s.frontier = v.inception, v.events, b.authorState, head, b.frontier
	return nil
}

// recordStateFault handles wrong, an entry in the received batch b that gives an incorrect Merkle root for the
// author's key-value state. It returns ErrWrongState. Unless the committed log s is empty, it first freezes s, with
// the entry as evidence. v is s plus the sync's earlier batches, and growth is the consistency proof from the end of b
// to the sync's target checkpoint.
func (a *Approach) recordStateFault(ctx context.Context, s, v *logState, b *batch, wrong *Entry, growth []tlog.Hash) error {
	if s.head.Size == 0 {
		return fmt.Errorf("%w: entry %d", ErrWrongState, wrong.Index)
	}
	r := newPrefixProver(b.frontier.size, a.goal.Size, a.ledger.staging().batchReader(v, b), growth)
	p, err := DecodeProved(a.target)
	if err != nil {
		return err
	}
	last, err := DecodeEntry(s.author, p.Index, p.Entry)
	if err != nil {
		return err
	}
	if last.Inception == nil && last.keySet() != nil {
		p.KeyEvents = append(p.KeyEvents, KeyEvent{p.Index, p.Entry, p.Proof})
	}
	if p.Proof, err = r.prove(wrong.Index); err != nil {
		return err
	}
	p.KeyEvents = withoutEvent(p.KeyEvents, wrong.Index)
	p.Entry, p.Index = wrong.Leaf, wrong.Index
	if _, _, err := p.Verify(); err != nil {
		return fmt.Errorf("proving entry %d of %s: %w", wrong.Index, s.author, err)
	}
	if err := a.ledger.freeze(ctx, s, Fault{Kind: FaultState, Common: s.head.Size, Evidence: p.Encode()}); err != nil {
		return err
	}
	return fmt.Errorf("%w: entry %d", ErrWrongState, wrong.Index)
}

// Reached returns the size and Merkle root of the author's log, including the entries that an unfinished sync has
// stored but not committed. The size is 0 for an unknown author.
func (l *Ledger) Reached(ctx context.Context, author AuthorID) (size uint64, root tlog.Hash, err error) {
	err = l.withLock(ctx, author, func(s *logState) error {
		v, err := l.stagedState(ctx, s)
		if err != nil {
			return err
		}
		size, root = v.head.Size, v.frontier.root()
		return nil
	})
	return size, root, err
}

// Staged describes the entries of the author's log that an unfinished sync has stored but not yet committed. It
// returns ErrNotFound if there are none.
func (l *Ledger) Staged(author AuthorID) (Stage, error) { return l.store.Staged(author) }

// Unstage discards the entries of the author's log that an unfinished sync has stored but not committed.
func (l *Ledger) Unstage(ctx context.Context, author AuthorID) error {
	return l.withLock(ctx, author, func(s *logState) error { return l.unstage(ctx, s) })
}

func (l *Ledger) unstage(ctx context.Context, s *logState) error {
	s.staged = nil
	return l.store.Unstage(context.WithoutCancel(ctx), s.author)
}

// stagingStore is a view of a Store in which Leaves and Hashes include the log entries that an unfinished sync has
// stored but not committed.
type stagingStore struct{ Store }

func (s stagingStore) Leaves(author AuthorID, from, to uint64) ([][]byte, error) {
	return s.StagedLeaves(author, from, to)
}

func (s stagingStore) Hashes(author AuthorID, indexes []int64) ([]tlog.Hash, error) {
	return s.StagedHashes(author, indexes)
}

// staging returns a read-only view of l that also includes the log entries that an unfinished sync has stored but not
// yet committed.
func (l *Ledger) staging() *Ledger { return &Ledger{store: stagingStore{l.store}, network: l.network} }

// stagedState returns the state of the log s including the entries that an unfinished sync has stored but not
// committed. It rebuilds that state from the store if it is not cached. The caller holds s.lock.
func (l *Ledger) stagedState(ctx context.Context, s *logState) (*logState, error) {
	if s.staged != nil {
		return s.staged, nil
	}
	v := &logState{author: s.author, inception: s.inception, events: s.events, head: s.head, frontier: s.frontier.clone()}
	if s.authorState != nil {
		v.authorState = s.authorState.branch()
	}
	st, err := l.store.Staged(s.author)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	for v.head.Size < st.Size {
		if err := l.loadStaged(ctx, v, min(st.Size, v.head.Size+4*readChunk)); err != nil {
			return nil, err
		}
	}
	s.staged = v
	return v, nil
}

// loadStaged updates v with the log entries that an unfinished sync has stored but not committed, stopping before the
// index given by to. Their signatures were verified before they were stored.
func (l *Ledger) loadStaged(ctx context.Context, v *logState, to uint64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	leaves, err := l.store.StagedLeaves(v.author, v.head.Size, to)
	if err != nil {
		return fmt.Errorf("reading what is staged of %s: %w", v.author, err)
	}
	b := &batch{first: v.frontier, frontier: v.frontier.clone(), leaves: leaves, authorState: v.authorState}
	for _, leaf := range leaves {
		b.frontier.push(tlog.RecordHash(leaf))
	}
	if _, err := l.staging().replayPart(ctx, v, b, false); err != nil {
		return fmt.Errorf("reading what is staged of %s: %w", v.author, err)
	}
	v.advance(b)
	return nil
}

// replayPart applies the entries in b, which continue the log v, to the author's key-value state in b. It returns the
// first entry, if any, that gives an incorrect Merkle root for that state. If signed is true, it also verifies the
// entries' signatures.
func (l *Ledger) replayPart(ctx context.Context, v *logState, b *batch, signed bool) (wrong *Entry, err error) {
	entries, err := decodeEntries(ctx, v.author, v.head.Size, b.leaves)
	if err != nil {
		return nil, err
	}
	keys, wrong, err := b.replay(l, v, entries)
	if err != nil || !signed {
		return wrong, err
	}
	return wrong, verifyEntries(ctx, entries, keys)
}

// advance updates v to include the entries of b.
func (v *logState) advance(b *batch) {
	if v.head.Size == 0 && len(b.leaves) > 0 {
		v.inception = bytes.Clone(b.leaves[0])
	}
	v.head.Size, v.head.Root, v.frontier, v.authorState = b.frontier.size, b.frontier.root(), b.frontier, b.authorState
	v.events = append(slices.Clip(v.events), b.events...)
}
