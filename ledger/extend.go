package ledger

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/mod/sumdb/tlog"
)

// Extend adds untrusted entries to an author's log and returns those that were new. leaves run from index first to the
// checkpoint's size. They may overlap the local log, and must start at 0 for an unknown author. Extend verifies each
// entry's format and signatures and the signed root, then stores all entries or none.
//
// If leaves contradict the local log, the history that has rotated to the pre-committed next keys wins. If leaves win,
// they replace the local entries from the point of divergence, even in a frozen log. If the local log wins, Extend
// returns ErrSuperseded.
//
// ErrBadRange means that leaves do not match the checkpoint, which is the sender's fault. ErrFork means that they
// match, but contradict a history that the author signed before.
func (l *Ledger) Extend(ctx context.Context, author AuthorID, first uint64, leaves [][]byte, checkpoint []byte) ([]*Entry, error) {
	var added []*Entry
	err := l.withLock(ctx, author, func(s *logState) error {
		var err error
		added, err = l.extend(ctx, s, first, leaves, checkpoint)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("extending log of %s: %w", author, err)
	}
	return added, nil
}

func (l *Ledger) extend(ctx context.Context, s *logState, first uint64, leaves [][]byte, checkpoint []byte) ([]*Entry, error) {
	if first > s.head.Size {
		return nil, fmt.Errorf("%w: %d are here, these begin at %d", ErrGap, s.head.Size, first)
	}
	if s.head.Size == 0 {
		if err := l.checkInception(s.author, leaves); err != nil {
			return nil, err
		}
	}
	n, c, err := openCheckpoint(checkpoint, Origin(l.network, s.author))
	if err != nil {
		return nil, err
	}
	if s.head.Size > 0 && first+uint64(len(leaves)) == c.Size {
		at, err := l.divergenceIndex(s, first, leaves)
		if err != nil {
			return nil, err
		}
		if at < min(s.head.Size, c.Size) || (s.frozen && c.Size > s.head.Size) {
			return l.resolveDivergence(ctx, s, at, leaves[at-first:], n, c, checkpoint)
		}
	}
	if c.Size <= s.head.Size {
		return nil, l.compareOlder(s, n, c, checkpoint)
	}
	if s.frozen && s.head.Size > 0 {
		return nil, ErrFrozen
	}
	if first+uint64(len(leaves)) != c.Size {
		return nil, fmt.Errorf("%w: entries %d to %d, the checkpoint is over %d", ErrBadRange, first, first+uint64(len(leaves)), c.Size)
	}
	b, err := l.grow(s, first, leaves, n, c, checkpoint)
	if err != nil {
		return nil, err
	}
	entries, err := l.verify(ctx, s, b, n)
	if err != nil {
		return nil, err
	}
	if err := l.commit(ctx, s, b, checkpoint); err != nil {
		return nil, err
	}
	if first == 0 {
		s.inception = bytes.Clone(leaves[0]) // do not retain the caller's larger buffer
		s.loaded = !s.frozen                 // reload a frozen log to compute its valid size
	}
	return entries, nil
}

// checkInception checks that leaves begin with the first entry of the author's log, and that this entry names the
// ledger's network.
func (l *Ledger) checkInception(author AuthorID, leaves [][]byte) error {
	if len(leaves) == 0 {
		return fmt.Errorf("%w: no log of this author is known, and no entries came", ErrGap)
	}
	e, err := DecodeEntry(author, 0, leaves[0])
	if err != nil {
		return err
	}
	if e.Inception.Network != l.network {
		return fmt.Errorf("%w: this is %q", ErrWrongNetwork, l.network)
	}
	return nil
}

// compareOlder verifies a received checkpoint c that covers no more entries than the local log s. signed is c's
// encoded note, and n is that note parsed. It returns a *ForkError if the Merkle roots conflict, and ErrShrunk if c is
// consistent but covers fewer entries.
func (l *Ledger) compareOlder(s *logState, n note, c Checkpoint, signed []byte) error {
	keys, err := l.keysAt(s, c.Size)
	if err != nil {
		return err
	}
	if err := n.verifyCheckpoint(c.Origin, keys); err != nil {
		return err
	}
	root, err := l.rootAt(s.author, c.Size)
	switch {
	case err != nil:
		return err
	case root != c.Root:
		return &ForkError{Author: s.author, Ours: s.head.Checkpoint, Theirs: signed}
	case c.Size < s.head.Size:
		return fmt.Errorf("%w: %d, and %d are known", ErrShrunk, c.Size, s.head.Size)
	default:
		return nil
	}
}

// grow returns an uncommitted batch that continues the log s with leaves, received entries that start at index first.
// It checks that the resulting Merkle root matches the checkpoint c. signed is c's encoded note, and n is that note
// parsed. grow verifies n's signatures only before it reports a fork.
func (l *Ledger) grow(s *logState, first uint64, leaves [][]byte, n note, c Checkpoint, signed []byte) (*batch, error) {
	start, err := l.frontierAt(s.author, first)
	if err != nil {
		return nil, err
	}
	b := &batch{first: start.clone(), frontier: start}
	atHead := start.root()
	for _, leaf := range leaves {
		if len(leaf) > MaxLeaf {
			return nil, fmt.Errorf("%w: entry of %d bytes, the limit is %d", ErrTooLarge, len(leaf), MaxLeaf)
		}
		stored := b.frontier.push(tlog.RecordHash(leaf))
		if b.frontier.size > s.head.Size {
			b.hashes = append(b.hashes, stored...)
		}
		if b.frontier.size == s.head.Size {
			atHead = b.frontier.root()
		}
	}
	if b.frontier.root() != c.Root {
		return nil, ErrBadRange
	}
	if s.head.Size > 0 && atHead != s.head.Root {
		if err := n.verifyCheckpoint(c.Origin, s.authorState.keys.KeyState); err != nil {
			return nil, err
		}
		return nil, &ForkError{Author: s.author, Ours: s.head.Checkpoint, Theirs: signed}
	}
	b.leaves = leaves[s.head.Size-first:]
	return b, nil
}

// verify decodes and verifies the received log entries in b and their checkpoint n. It records in b the author's
// resulting key-value state and any changes of signing keys. If an otherwise valid entry gives the wrong Merkle root
// for that state, verify freezes the log.
func (l *Ledger) verify(ctx context.Context, s *logState, b *batch, n note) ([]*Entry, error) {
	entries, err := decodeEntries(ctx, s.author, s.head.Size, b.leaves)
	if err != nil {
		return nil, err
	}
	keys, wrong, err := b.replay(l, s, entries)
	if err != nil {
		return nil, err
	}
	if err := n.verifyCheckpoint(Origin(l.network, s.author), b.authorState.keys.KeyState); err != nil {
		return nil, err
	}
	if err := verifyEntries(ctx, entries, keys); err != nil {
		return nil, err
	}
	if wrong != nil {
		return nil, l.recordStateFault(ctx, s, b, wrong, n)
	}
	return entries, nil
}

// replay applies new entries of the log s to the author's key-value state in b. It returns the author's signing keys
// before each entry, and the first entry, if any, that gives an incorrect Merkle root for that state.
func (b *batch) replay(l *Ledger, s *logState, entries []*Entry) (keys []KeyState, wrong *Entry, err error) {
	past := func(to uint64, fn func(*Entry) error) error {
		if err := l.entries(s.author, 0, min(to, s.head.Size), fn); err != nil {
			return err
		}
		for _, e := range entries[:max(to, s.head.Size)-s.head.Size] {
			if err := fn(e); err != nil {
				return err
			}
		}
		return nil
	}
	if s.authorState != nil && b.authorState == nil {
		b.authorState = s.authorState.branch()
	}
	keys = make([]KeyState, len(entries))
	for i, e := range entries {
		if e.Inception != nil {
			b.authorState = inceptionState(e.Inception)
			keys[i] = e.Inception.KeyState()
			continue
		}
		keys[i] = b.authorState.keys.KeyState
		if e.keySet() != nil { // verify first, so that a forged recover cannot trigger a rescan of the log
			if err := e.VerifySignatures(keys[i]); err != nil {
				return nil, nil, err
			}
		}
		if err := b.authorState.apply(e.Index, e.Statement, past); err != nil {
			return nil, nil, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		if e.keySet() != nil {
			b.events = append(b.events, KeyEvent{Index: e.Index, Entry: e.Leaf})
		}
		if wrong == nil && b.authorState.tree.Root() != e.State {
			wrong = e
		}
	}
	return keys, wrong, nil
}

// recordStateFault handles wrong, an entry in the received batch b that gives an incorrect Merkle root for the
// author's key-value state. It returns ErrWrongState. Unless the log s is empty, it first freezes s, and stores the
// entry and the batch's checkpoint n as evidence.
func (l *Ledger) recordStateFault(ctx context.Context, s *logState, b *batch, wrong *Entry, n note) error {
	if s.head.Size > 0 {
		p, err := l.proveIn(s, b, wrong, n.encode())
		if err != nil {
			return fmt.Errorf("proving entry %d of %s: %w", wrong.Index, s.author, err)
		}
		if err := l.freeze(ctx, s, Fault{Kind: FaultState, Common: s.head.Size, Evidence: p.Encode()}); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: entry %d", ErrWrongState, wrong.Index)
}

// proveIn returns an inclusion proof for e in the log s extended by the uncommitted entries in b. signed is the
// encoded checkpoint of that extended log.
func (l *Ledger) proveIn(s *logState, b *batch, e *Entry, signed []byte) (*Proved, error) {
	r := l.batchReader(s, b)
	events, err := l.proveKeyEvents(append(slices.Clip(s.events), b.events...), b.frontier.size, r)
	if err != nil {
		return nil, err
	}
	proof, err := tlog.ProveRecord(int64(b.frontier.size), int64(e.Index), r)
	if err != nil {
		return nil, err
	}
	return &Proved{Inception: s.inception, KeyEvents: withoutEvent(events, e.Index), Entry: e.Leaf, Index: e.Index, Checkpoint: signed, Proof: proof}, nil
}

// decodeEntries decodes leaves, which start at index first, in parallel.
func decodeEntries(ctx context.Context, author AuthorID, first uint64, leaves [][]byte) ([]*Entry, error) {
	entries := make([]*Entry, len(leaves))
	err := parallel(ctx, len(leaves), func(i int) (err error) {
		index := first + uint64(i)
		if entries[i], err = DecodeEntry(author, index, leaves[i]); err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		return nil
	})
	return entries, err
}

// parallel calls fn with 0 to n-1 on all cores. It returns the error of one of
// the calls that failed.
func parallel(ctx context.Context, n int, fn func(i int) error) error {
	if n == 1 {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		return fn(0)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var workers sync.WaitGroup
	work := func() {
		for ctx.Err() == nil {
			i := int(next.Add(1) - 1)
			if i >= n {
				return
			}
			if err := fn(i); err != nil {
				cancel(err)
				return
			}
		}
	}
	for range min(runtime.GOMAXPROCS(0), (n+7)/8) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
	return context.Cause(ctx)
}
