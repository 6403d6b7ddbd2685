package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// A log is frozen while a fault is recorded against its author. Only its first Fault.Common entries are then valid,
// and they determine its state. The others count only as restrictions. A later key event, signed by the pre-committed
// next keys, selects the valid history and unfreezes the log. The fault stays on record but has no effect. A Final
// fault is permanent.
//
// Among several faults, a Final one takes precedence, then the one with the smallest Common. Nodes that know the same
// faults therefore freeze the log at the same size.

// Final reports whether the author's rule violation f freezes the log permanently, so that not even a change of keys
// lets the author append to it.
func (f Fault) Final() bool { return f.Kind == FaultKeys }

// Worse reports whether f is a more serious violation of a log's rules than g. A fault that freezes the log
// permanently is worse than one that does not. Otherwise the fault that leaves fewer entries valid is worse.
func (f Fault) Worse(g Fault) bool {
	if f.Final() != g.Final() {
		return f.Final()
	}
	return f.Common < g.Common
}

// overcome reports whether the author has changed keys after the fault f, which unfreezes the log. events holds the
// indexes of the log entries that change keys.
func (f Fault) overcome(events []uint64) bool {
	return !f.Final() && events[len(events)-1] >= f.Common
}

// Fault returns the rule violation, such as a fork, for which the author's log is frozen, or ErrNotFound.
func (l *Ledger) Fault(author AuthorID) (Fault, error) {
	f, err := l.store.Fault(author)
	if err != nil {
		return f, err
	}
	value, err := l.store.State(author, itemKeys)
	if errors.Is(err, ErrNotFound) {
		return f, nil
	}
	if err != nil {
		return f, err
	}
	keys, err := decodeKeyLog(value)
	if err == nil && f.overcome(keys.events) {
		err = fmt.Errorf("%w: the fault of %s is resolved", ErrNotFound, author)
	}
	return f, err
}

// loadStanding loads the author's key-value state. It records in s whether the log is frozen for a rule violation, and
// how many of its head.Size entries are valid. If a crash interrupted the freeze, it rolls the stored state back to
// the last valid entry.
func (l *Ledger) loadStanding(s *logState, head Head) (*authorState, error) {
	f, err := l.loadAuthorState(s.author)
	if err != nil {
		return nil, err
	}
	s.validSize = head.Size
	fault, err := l.store.Fault(s.author)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("reading faults of %s: %w", s.author, err)
	}
	if err == nil && !fault.overcome(f.keys.events) {
		s.frozen, s.final, s.common, s.validSize = true, fault.Final(), fault.Common, min(fault.Common, head.Size)
	}
	last, err := l.entry(s.author, s.validSize-1)
	if err != nil || f.tree.Root() == last.State {
		return f, err
	}
	if !s.frozen {
		return nil, fmt.Errorf("reading state of %s: %w: it is not that of entry %d", s.author, ErrWrongState, last.Index)
	}
	was, err := l.authorStateAt(s.author, s.validSize)
	if err != nil {
		return nil, err
	}
	if err := l.store.Commit(context.Background(), s.author, head.Size, nil, nil, f.diff(was), head); err != nil {
		return nil, fmt.Errorf("freezing log of %s: %w", s.author, err)
	}
	return l.loadAuthorState(s.author)
}

// loadAuthorState reads the author's state as it is stored.
func (l *Ledger) loadAuthorState(author AuthorID) (*authorState, error) {
	items, err := l.store.States(author)
	if err != nil {
		return nil, fmt.Errorf("reading state of %s: %w", author, err)
	}
	f, err := loadAuthorState(items)
	if err != nil {
		return nil, fmt.Errorf("reading state of %s: %w", author, err)
	}
	return f, nil
}

// authorStateAt recomputes the author's state from the first size entries of the log.
func (l *Ledger) authorStateAt(author AuthorID, size uint64) (*authorState, error) {
	var f *authorState
	past := func(to uint64, fn func(*Entry) error) error { return l.entries(author, 0, to, fn) }
	err := past(size, func(e *Entry) error {
		if e.Inception != nil {
			f = inceptionState(e.Inception)
			return nil
		}
		return f.apply(e.Index, e.Statement, past)
	})
	if err != nil {
		return nil, fmt.Errorf("replaying the log of %s: %w", author, err)
	}
	return f, nil
}

// diff returns the key-value updates and deletions that turn the state f into g. It ignores f's uncommitted changes.
func (f *authorState) diff(g *authorState) []Item {
	d := &authorState{changed: map[string][]byte{}}
	want := g.all()
	for key := range f.items {
		if want[key] == nil {
			d.changed[key] = nil
		}
	}
	for key, value := range want {
		if have, ok := f.items[key]; !ok || string(have) != string(value) {
			d.changed[key] = value
		}
	}
	return d.changes()
}

// moreKeyEvents appends to events the entries that change the author's keys in the log range [from, to), and returns
// the result. It is needed for a frozen log, whose stored state covers only the entries before the fault.
func (l *Ledger) moreKeyEvents(events []KeyEvent, author AuthorID, from, to uint64) ([]KeyEvent, error) {
	err := l.entries(author, from, to, func(e *Entry) error {
		if e.keySet() != nil && e.Index > 0 {
			events = append(events, KeyEvent{Index: e.Index, Entry: e.Leaf})
		}
		return nil
	})
	return events, err
}

// Freeze records that the author broke the log's rules, for example by forking it, and reports whether f is worse than
// any fault already recorded. Afterwards only the first f.Common entries are valid, and only a change of the author's
// keys can be appended. Freeze returns ErrSuperseded if such a change has already resolved the fault. The caller must
// have verified the evidence.
func (l *Ledger) Freeze(ctx context.Context, author AuthorID, f Fault) (fresh bool, err error) {
	err = l.withLock(ctx, author, func(s *logState) error {
		old, err := l.store.Fault(author)
		switch {
		case err != nil && !errors.Is(err, ErrNotFound):
			return err
		case s.head.Size > 0 && !f.Final() && len(s.events) > 0 && s.events[len(s.events)-1].Index >= f.Common:
			return ErrSuperseded
		case err == nil && (s.frozen || s.head.Size == 0) && !f.Worse(old):
			return nil
		}
		fresh = true
		return l.freeze(ctx, s, f)
	})
	return fresh, err
}

func (l *Ledger) freeze(ctx context.Context, s *logState, f Fault) error {
	if len(f.Evidence) > MaxEvidence || f.Common == 0 || f.Kind == "" || !isText(f.Kind, maxFaultKind) {
		return fmt.Errorf("freezing log of %s: %w: evidence of %d bytes", s.author, ErrTooLarge, len(f.Evidence))
	}
	if err := l.store.SetFault(ctx, s.author, f); err != nil {
		return fmt.Errorf("freezing log of %s: %w", s.author, err)
	}
	l.freezes.Add(1)
	s.loaded = false
	if err := l.unstage(ctx, s); err != nil {
		return err
	}
	return l.load(s)
}

// StandingSize returns the number of valid entries in the author's log, which is all of them unless the log is frozen.
func (l *Ledger) StandingSize(author AuthorID) (uint64, error) {
	head, err := l.store.Head(author)
	if err != nil {
		return 0, err
	}
	f, err := l.Fault(author)
	switch {
	case errors.Is(err, ErrNotFound):
		return head.Size, nil
	case err != nil:
		return 0, err
	}
	return min(head.Size, f.Common), nil
}

// Accuse checks a peer's claim that the entry in p gives an incorrect Merkle root for its author's key-value state
// (FaultState), and freezes the log if so. The entry must directly follow the locally stored ones. Accuse returns
// ErrBadProof if the claim is false, and *Behind if earlier entries are missing locally.
func (l *Ledger) Accuse(ctx context.Context, p *Proved) error {
	e, c, err := p.Verify()
	if err != nil {
		return err
	}
	if err := l.checkNetwork(c, e.Author); err != nil {
		return err
	}
	return l.withLock(ctx, e.Author, func(s *logState) error {
		switch {
		case s.frozen:
			return ErrFrozen
		case e.Index > s.head.Size || s.head.Size == 0:
			return &Behind{Author: e.Author, Have: s.head.Size, Want: e.Index}
		case e.Index < s.head.Size:
			if leaves, err := l.store.Leaves(s.author, e.Index, e.Index+1); err != nil || string(leaves[0]) != string(e.Leaf) {
				return fmt.Errorf("accusing %s: %w", e.Author, errors.Join(ErrFork, err)) // p belongs to another history
			}
			return fmt.Errorf("accusing %s: %w: entry %d is stored and valid", e.Author, ErrBadProof, e.Index)
		}
		if err := l.checkKeyEvents(p, e.Author, s.head.Size); err != nil {
			return err
		}
		f := s.authorState.branch()
		err := f.apply(e.Index, e.Statement, func(to uint64, fn func(*Entry) error) error { return l.entries(s.author, 0, to, fn) })
		if err != nil || f.tree.Root() == e.State {
			return fmt.Errorf("accusing %s: %w: entry %d commits to the right state", e.Author, errors.Join(ErrBadProof, err), e.Index)
		}
		return l.freeze(ctx, s, Fault{Kind: FaultState, Common: s.head.Size, Evidence: p.Encode()})
	})
}

// hasEntry reports whether e is in the still valid part of a local log that has had a fault, such as a fork. It does
// not matter from which side of the fork e came. For a log with no recorded fault it always returns false.
func (l *Ledger) hasEntry(e *Entry) bool {
	_, err := l.store.Fault(e.Author)
	size, failed := l.StandingSize(e.Author)
	if err != nil || failed != nil || e.Index >= size {
		return false
	}
	leaves, err := l.store.Leaves(e.Author, e.Index, e.Index+1)
	return err == nil && string(leaves[0]) == string(e.Leaf)
}

// GivenUp reports whether a checkpoint that conflicts with the local log comes from a branch that the author has
// abandoned. A branch is abandoned if the local log has a change of keys that the branch lacks. size and signers are
// the checkpoint's entry count and signing keys.
func (l *Ledger) GivenUp(author AuthorID, size uint64, signers KeyState) (bool, error) {
	value, err := l.store.State(author, itemKeys)
	if err != nil {
		return false, err
	}
	keys, err := decodeKeyLog(value)
	if err != nil || len(keys.events) == 1 {
		return false, err
	}
	last := keys.events[len(keys.events)-1]
	if size <= last {
		return true, nil
	}
	event, err := l.entry(author, last)
	if err != nil {
		return false, err
	}
	now := event.keySet().State()
	return now.Threshold != signers.Threshold || !slices.Equal(now.Keys, signers.Keys), nil
}
