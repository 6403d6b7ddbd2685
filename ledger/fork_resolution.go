package ledger

import (
	"context"
	"errors"

	"golang.org/x/mod/sumdb/tlog"
)

// divergenceIndex returns the index of the first leaf that differs from the local log, or the end of their overlap if
// none does. leaves start at index first.
func (l *Ledger) divergenceIndex(s *logState, first uint64, leaves [][]byte) (uint64, error) {
	for i, leaf := range leaves[:min(uint64(len(leaves)), s.head.Size-first)] {
		at := first + uint64(i)
		ours, err := l.store.Hashes(s.author, []int64{tlog.StoredHashIndex(0, int64(at))})
		if err != nil {
			return 0, err
		}
		if ours[0] != tlog.RecordHash(leaf) {
			return at, nil
		}
	}
	return first + min(uint64(len(leaves)), s.head.Size-first), nil
}

// resolveDivergence handles received entries (leaves) that differ from the local log starting at index at, or that
// extend a frozen log. If they take precedence because they change the author's keys, it stores them and returns them
// decoded. Otherwise it returns an error such as ErrSuperseded, ErrFrozen or a *ForkError. c is the checkpoint that
// covers leaves, signed is its encoded note, and n is that note parsed.
func (l *Ledger) resolveDivergence(ctx context.Context, s *logState, at uint64, leaves [][]byte, n note, c Checkpoint, signed []byte) ([]*Entry, error) {
	ours := len(s.events) > 0 && s.events[len(s.events)-1].Index >= at
	theirs := firstKeyEvent(s.author, at, leaves)
	switch {
	case ours && theirs == nil:
		return nil, ErrSuperseded
	case s.final, theirs == nil && at == s.head.Size && s.head.Size >= s.common:
		return nil, ErrFrozen
	}
	base, err := l.stateAt(s, at)
	if err != nil {
		return nil, err
	}
	b, err := l.grow(base, at, leaves, n, c, signed)
	if err != nil {
		return nil, err
	}
	fork := &ForkError{Author: s.author, Ours: s.head.Checkpoint, Theirs: signed}
	if theirs == nil && at < s.head.Size {
		if err := n.verifyCheckpoint(c.Origin, base.authorState.keys.KeyState); err != nil {
			return nil, err
		}
		return nil, fork
	}
	entries, err := l.verify(ctx, base, b, n)
	s.loaded = false // verify may have frozen the log
	switch {
	case err != nil:
		return nil, err
	case ours:
		return nil, fork
	}
	if theirs != nil {
		if err := l.lowerFault(ctx, s, theirs.Index); err != nil {
			return nil, err
		}
	}
	return entries, l.rewrite(ctx, s, at, b, signed)
}

// firstKeyEvent returns the first entry in leaves that changes the author's keys, or nil. leaves start at the log
// index at.
func firstKeyEvent(author AuthorID, at uint64, leaves [][]byte) *Entry {
	for i, leaf := range leaves {
		if len(leaf) > MaxLeaf {
			return nil
		}
		e, err := DecodeEntry(author, at+uint64(i), leaf)
		if err != nil {
			return nil
		}
		if e.Index > 0 && e.keySet() != nil {
			return e
		}
	}
	return nil
}

// stateAt returns a scratch copy of s as it was when the log had size entries.
func (l *Ledger) stateAt(s *logState, size uint64) (*logState, error) {
	cut := &logState{author: s.author, inception: s.inception, validSize: size, loaded: true, head: Head{Author: s.author, Size: size}}
	var err error
	if cut.authorState, err = l.authorStateAt(s.author, size); err != nil {
		return nil, err
	}
	for _, event := range s.events {
		if event.Index < size {
			cut.events = append(cut.events, event)
		}
	}
	if cut.frontier, err = l.frontierAt(s.author, size); err != nil {
		return nil, err
	}
	cut.head.Root = cut.frontier.root()
	cut.head.Checkpoint = s.head.Checkpoint
	return cut, nil
}

// lowerFault reduces Fault.Common, the number of entries that stay valid in the frozen log s, to at most index. The
// change of keys at that index then counts as coming after the fault, and unfreezes the log.
func (l *Ledger) lowerFault(ctx context.Context, s *logState, index uint64) error {
	f, err := l.store.Fault(s.author)
	if errors.Is(err, ErrNotFound) || (err == nil && f.Common <= index) {
		return nil
	}
	if err != nil {
		return err
	}
	f.Common = index
	return l.store.SetFault(ctx, s.author, f)
}

// rewrite keeps the entries [0, at) of the log s and replaces the rest with those in b. signed is the encoded
// checkpoint of the resulting log.
func (l *Ledger) rewrite(ctx context.Context, s *logState, at uint64, b *batch, signed []byte) error {
	s.loaded = false
	stored, err := l.loadAuthorState(s.author)
	if err != nil {
		return err
	}
	head := Head{Author: s.author, Size: b.frontier.size, Root: b.frontier.root(), Checkpoint: signed}
	changes := stored.diff(b.authorState)
	if at == s.head.Size {
		err = l.store.Commit(ctx, s.author, at, b.leaves, b.hashes, changes, head)
	} else {
		err = l.store.Replace(ctx, s.author, s.head, at, b.leaves, b.hashes, changes, head)
	}
	if err != nil {
		return err
	}
	return l.load(s)
}
