package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// Ledger is all logs of one network that this node has, its own and other
// authors'. Everything that reaches its store was verified, and every log in it
// only ever grew. Its methods may be called concurrently.
type Ledger struct {
	store   Store
	network string
	// witnesses judges what they have seen, in verdicts; nil: nobody asks.
	witnesses WitnessRule

	mu             sync.Mutex
	states         map[AuthorID]*logState // those in use and some recent ones
	items          int                    // in the idle ones
	sweepScheduled bool                   // sweep is going to be called

	guard     atomic.Pointer[signGuard]
	withdrawn atomic.Pointer[func(*Entry) string] // nil in an open network
}

// signGuard is asked before an author signs here.
type signGuard struct {
	author AuthorID
	check  func(context.Context) error
}

// Guard has ask called before anything is appended to an author's log, which
// its error prevents: whoever signs must know that the log here is all that the
// author signed. ask may extend that log.
func (l *Ledger) Guard(author AuthorID, ask func(context.Context) error) {
	l.guard.Store(&signGuard{author, ask})
}

// Bounds of what is kept in memory of logs that nobody writes to: logs, about
// 4 KB each, and items of their states, about 500 bytes each.
const (
	maxIdleStates = 4096
	maxIdleItems  = 1 << 17
	// idleTTL is how long they are kept at least; none is for more than twice that.
	idleTTL = 5 * time.Minute
)

// New returns the ledger of a network over a store that holds no other
// network's.
func New(s Store, network string) *Ledger {
	return &Ledger{store: s, network: network, states: map[AuthorID]*logState{}}
}

// Network is the name that authors of this ledger carry in their inceptions.
func (l *Ledger) Network() string { return l.network }

// logState is what writing to one log needs. Whoever has put a token into turn
// may read and change the fields below it.
type logState struct {
	author   AuthorID
	refs     int       // under Ledger.mu
	items    int       // under Ledger.mu; of facts, when it was last used
	lastUsed time.Time // under Ledger.mu; last

	lock        chan struct{}
	loaded      bool
	inception   []byte       // leaf 0; nil: unknown author
	events      []KeyEvent   // key events after it
	authorState *authorState // what the entries add up to; nil: unknown author
	frozen      bool         // no more than the first stands count
	validSize   uint64       // facts are those after so many entries; those of head, unless frozen
	common      uint64       // of the fault that it is frozen for
	final       bool         // frozen for good
	head        Head         // Size 0: unknown author
	frontier    frontier
	staged      *logState // the log with what is staged beyond it; nil: not known

	queueMu sync.Mutex
	queue   []*appendJob
}

// acquire returns the state of an author, for release to take back.
func (l *Ledger) acquire(author AuthorID) *logState {
	l.mu.Lock()
	defer l.mu.Unlock()
	s, ok := l.states[author]
	if !ok {
		s = &logState{author: author, lock: make(chan struct{}, 1)}
		l.states[author] = s
	}
	if s.refs == 0 {
		l.items -= s.items
	}
	s.refs++
	return s
}

func (l *Ledger) release(s *logState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.refs--
	if s.refs > 0 {
		return
	}
	if s.authorState != nil {
		s.items = s.authorState.tree.Len()
	}
	if s.staged != nil && s.staged.authorState != nil {
		s.items += len(s.staged.authorState.changed)
	}
	l.items += s.items
	s.lastUsed = time.Now()
	if !l.sweepScheduled {
		l.sweepScheduled = true
		time.AfterFunc(idleTTL, l.evictIdle)
	}
	for author, idle := range l.states {
		if len(l.states) <= maxIdleStates && l.items <= maxIdleItems {
			return
		}
		if idle.refs == 0 {
			l.items -= idle.items
			delete(l.states, author)
		}
	}
}

// evictIdle forgets the states that nobody used for a while: after many logs came they would
// take up memory for good.
func (l *Ledger) evictIdle() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for author, s := range l.states {
		if s.refs == 0 && time.Since(s.lastUsed) >= idleTTL {
			l.items -= s.items
			delete(l.states, author)
		}
	}
	if l.sweepScheduled = len(l.states) > 0; l.sweepScheduled {
		time.AfterFunc(idleTTL, l.evictIdle)
	}
}

// withLock runs fn while nobody else writes to the log.
func (l *Ledger) withLock(ctx context.Context, author AuthorID, fn func(*logState) error) error {
	s := l.acquire(author)
	defer l.release(s)
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := l.load(s); err != nil {
		return err
	}
	return fn(s)
}

// load reads the state from the store unless it is known. The caller has the
// turn.
func (l *Ledger) load(s *logState) error {
	if s.loaded {
		return nil
	}
	s.inception, s.events, s.authorState, s.head, s.frontier, s.staged = nil, nil, nil, Head{Author: s.author}, frontier{}, nil
	s.frozen, s.final, s.validSize = false, false, 0
	head, err := l.store.Head(s.author)
	if errors.Is(err, ErrUnknownAuthor) {
		_, err := l.store.Fault(s.author)
		s.frozen, s.loaded = err == nil, err == nil || errors.Is(err, ErrNotFound)
		if !s.loaded {
			return fmt.Errorf("reading faults of %s: %w", s.author, err)
		}
		return nil
	}
	if err != nil {
		return fmt.Errorf("reading head of %s: %w", s.author, err)
	}
	in, err := l.inception(s.author)
	if err != nil {
		return err
	}
	e, err := l.frontierAt(s.author, head.Size)
	if err != nil {
		return err
	}
	if e.root() != head.Root {
		return fmt.Errorf("reading log of %s: %w: its stored hashes do not give its stored root", s.author, ErrBadRange)
	}
	f, err := l.loadStanding(s, head)
	if err != nil {
		return err
	}
	events, err := l.keyEvents(s.author, f.keys.events, head.Size)
	if err == nil && s.frozen {
		events, err = l.moreKeyEvents(events, s.author, s.validSize, head.Size)
	}
	if err != nil {
		return err
	}
	s.inception, s.events, s.authorState, s.head, s.frontier, s.loaded = in.Leaf, events, f, head, e, true
	return nil
}

// keyEvents reads the key events after the inception, of these indexes as far
// as they are under size.
func (l *Ledger) keyEvents(author AuthorID, indexes []uint64, size uint64) ([]KeyEvent, error) {
	var out []KeyEvent
	for _, index := range indexes[1:] {
		if index >= size {
			break
		}
		leaves, err := l.store.Leaves(author, index, index+1)
		if err != nil {
			return nil, fmt.Errorf("reading key event of %s: %w", author, err)
		}
		out = append(out, KeyEvent{Index: index, Entry: leaves[0]})
	}
	return out, nil
}

// keysAt is who spoke for the author after the first size entries, as the last
// key event says.
func (l *Ledger) keysAt(s *logState, size uint64) (KeyState, error) {
	leaf, index := s.inception, uint64(0)
	for _, event := range s.events {
		if event.Index < size {
			leaf, index = event.Entry, event.Index
		}
	}
	e, err := DecodeEntry(s.author, index, leaf)
	if err != nil {
		return KeyState{}, fmt.Errorf("reading key event of %s: %w", s.author, err)
	}
	return e.keySet().State(), nil
}

func (l *Ledger) entry(author AuthorID, index uint64) (*Entry, error) {
	leaves, err := l.store.Leaves(author, index, index+1)
	if err != nil {
		return nil, fmt.Errorf("reading entry %d of %s: %w", index, author, err)
	}
	e, err := DecodeEntry(author, index, leaves[0])
	if err != nil {
		return nil, fmt.Errorf("reading entry %d of %s: %w", index, author, err)
	}
	return e, nil
}

func (l *Ledger) inception(author AuthorID) (*Entry, error) { return l.entry(author, 0) }

// frontierAt returns the right edge that the log had at a size.
func (l *Ledger) frontierAt(author AuthorID, size uint64) (frontier, error) {
	if size == 0 {
		return frontier{}, nil
	}
	nodes, err := l.store.Hashes(author, frontierIndexes(size))
	if err != nil {
		return frontier{}, fmt.Errorf("reading hashes of %s: %w", author, err)
	}
	return frontier{size, nodes}, nil
}

// rootAt returns the root that the log had at a size.
func (l *Ledger) rootAt(author AuthorID, size uint64) (tlog.Hash, error) {
	e, err := l.frontierAt(author, size)
	if err != nil {
		return tlog.Hash{}, err
	}
	return e.root(), nil
}

func (l *Ledger) hashReader(author AuthorID) tlog.HashReader {
	return tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		return l.store.Hashes(author, indexes)
	})
}

// commit writes what a batch adds to the log of s, and brings s up to date. The
// caller has the turn.
func (l *Ledger) commit(ctx context.Context, s *logState, b *batch, signed []byte) error {
	head := Head{Author: s.author, Size: b.frontier.size, Root: b.frontier.root(), Checkpoint: bytes.Clone(signed)}
	if err := l.store.Commit(ctx, s.author, s.head.Size, b.leaves, b.hashes, b.authorState.changes(), head); err != nil {
		s.loaded = false // whether or not the store has it is for the store to say
		return fmt.Errorf("committing to log of %s: %w", s.author, err)
	}
	b.authorState.commit()
	s.head, s.frontier, s.authorState, s.staged, s.validSize = head, b.frontier, b.authorState, nil, head.Size
	s.events = append(slices.Clip(s.events), b.events...)
	return nil
}

// Forget gives up everything that is kept of an author's log, and what proves that
// the author broke the rules. Whoever gets the log again begins with entry 0, and
// nothing says any more that it is the same one.
func (l *Ledger) Forget(ctx context.Context, author AuthorID) error {
	s := l.acquire(author)
	defer l.release(s)
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.loaded, s.authorState = false, nil
	return l.store.Forget(ctx, author)
}
