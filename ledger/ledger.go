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

	"github.com/dockchains/dockchain/internal/lru"
)

// Ledger manages this node's copies of the author logs of one network, including its own. It verifies everything
// before storing it. It is safe for concurrent use.
type Ledger struct {
	store   Store
	network string
	// witnesses decides whether enough witnesses have cosigned a log's checkpoint when a release is verified. If it is
	// nil, cosignatures are not checked.
	witnesses WitnessRule

	mu             sync.Mutex
	states         map[AuthorID]*logState // cache of active and recently used logs
	items          int                    // number of key-value pairs cached for idle logs, to limit memory use
	sweepScheduled bool                   // a call of evictIdle is pending

	tails   *lru.LRU[tailKey, []*Entry] // see frozenTail
	freezes atomic.Uint64               // grows after a fault is saved, and before the state is rolled back

	histories *lru.LRU[AuthorID, *tagHistories]

	proven    atomic.Pointer[func(AuthorID) []*Entry]
	guard     atomic.Pointer[signGuard]
	noticed   atomic.Pointer[func(*Entry, []string) string]
	withdrawn atomic.Pointer[func(*Entry) string] // says why a release was withdrawn; nil in a public network
}

// signGuard is a check that must pass before this node appends to the author's log.
type signGuard struct {
	author AuthorID
	check  func(context.Context) error
}

// Guard registers ask to be called before each append to the author's log. An error from ask prevents the append. This
// lets the caller ensure that the local log is complete, since signing on a stale copy would fork it. ask may extend
// the log.
func (l *Ledger) Guard(author AuthorID, ask func(context.Context) error) {
	l.guard.Store(&signGuard{author, ask})
}

// Limits on the in-memory cache of idle logs. A log takes about 4 KB, plus about 500 bytes for each key-value pair in
// its author's state.
const (
	maxIdleStates = 4096
	maxIdleItems  = 1 << 17
	// maxCountedItems is the most that one log counts. A log that exceeded the cache alone would be loaded for each use.
	maxCountedItems = maxIdleItems * 3 / 4
	// idleTTL is how long an idle log stays cached. Eviction may take up to twice as long.
	idleTTL = 5 * time.Minute
)

// New returns a Ledger for the named network. s must not hold logs of any other network.
func New(s Store, network string) *Ledger {
	return &Ledger{
		store:     s,
		network:   network,
		states:    map[AuthorID]*logState{},
		tails:     lru.New[tailKey, []*Entry](maxTails),
		histories: lru.New[AuthorID, *tagHistories](maxTagHistories),
	}
}

// Network returns the name of the ledger's network, which the first entry of each author's log must contain.
func (l *Ledger) Network() string { return l.network }

// logState is the in-memory state needed to write to one log. Sending on the lock channel acquires the lock, which
// guards the fields from loaded to staged.
type logState struct {
	author   AuthorID
	refs     int       // number of callers using this state; guarded by Ledger.mu
	items    int       // number of key-value pairs cached for this log at its last use; guarded by Ledger.mu
	lastUsed time.Time // when the log was last used, for cache eviction; guarded by Ledger.mu

	lock        chan struct{}
	loaded      bool
	inception   []byte       // the log's encoded first entry; nil if the author is unknown
	events      []KeyEvent   // the entries after the first that change the author's keys
	authorState *authorState // key-value state built from the entries; nil for an unknown author
	frozen      bool         // the author broke the log's rules, so only the first validSize entries count
	validSize   uint64       // number of leading log entries that are valid; all of them unless frozen
	common      uint64       // entries still valid after the fault that froze the log
	final       bool         // the log is frozen permanently; no change of keys can unfreeze it
	head        Head         // the log's size and latest checkpoint; Size is 0 for an unknown author
	frontier    frontier
	staged      *logState // state including downloaded but uncommitted entries; nil if not loaded

	queueMu sync.Mutex
	queue   []*appendJob
}

// acquire returns the author's cached logState and increments its reference count. The caller must call release.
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
	s.items = min(s.cachedItems(), maxCountedItems)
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

// cachedItems returns the number of key-value pairs that s holds in memory.
func (s *logState) cachedItems() (n int) {
	if s.authorState != nil {
		n = s.authorState.tree.Len()
	}
	if s.staged != nil && s.staged.authorState != nil {
		n += len(s.staged.authorState.changed)
	}
	return n
}

// evictIdle frees the cached log states that have been unused for idleTTL, and reschedules itself while any remain.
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

// withLock locks and loads the author's log, then calls fn.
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

// load fills s from the store unless it is already loaded. The caller holds s.lock.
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

// keyEvents reads the entries at the given indexes of the author's log, each of which changes the author's keys. It
// skips entry 0 and any index at or beyond size.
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

// keysAt returns the keys set by the last change of keys among the log's first size entries.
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

// frontierAt returns the right edge of the Merkle tree over the log's first size entries.
func (l *Ledger) frontierAt(author AuthorID, size uint64) (frontier, error) {
	if size == 0 {
		return frontier{}, nil
	}
	if size > maxLogSize {
		return frontier{}, fmt.Errorf("%w: a log of %d entries", ErrNotFound, size)
	}
	nodes, err := l.store.Hashes(author, frontierIndexes(size))
	if err != nil {
		return frontier{}, fmt.Errorf("reading hashes of %s: %w", author, err)
	}
	return frontier{size, nodes}, nil
}

// rootAt returns the Merkle root of the log's first size entries.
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

// commit stores the batch b with its signed checkpoint and updates s. The caller holds s.lock.
func (l *Ledger) commit(ctx context.Context, s *logState, b *batch, signed []byte) error {
	head := Head{Author: s.author, Size: b.frontier.size, Root: b.frontier.root(), Checkpoint: bytes.Clone(signed)}
	if err := l.store.Commit(ctx, s.author, s.head.Size, b.leaves, b.hashes, b.authorState.changes(), head); err != nil {
		s.loaded = false // the commit may have succeeded, so reload
		return fmt.Errorf("committing to log of %s: %w", s.author, err)
	}
	b.authorState.commit()
	s.head, s.frontier, s.authorState, s.staged, s.validSize = head, b.frontier, b.authorState, nil, head.Size
	s.events = append(slices.Clip(s.events), b.events...)
	return nil
}

// Forget deletes an author's log and any fault recorded against it. If the log is downloaded again, it cannot be
// checked for consistency with the deleted copy.
func (l *Ledger) Forget(ctx context.Context, author AuthorID) error {
	return l.deleteLog(ctx, author, l.store.Forget)
}

// An Evicter is a [Store] that can delete a log and keep the fault recorded against it.
type Evicter interface {
	Evict(ctx context.Context, author AuthorID) error
}

// Evict is like [Ledger.Forget], but keeps the fault of a frozen log, so the log is still frozen if it is downloaded
// again. For a frozen log it returns [errors.ErrUnsupported] unless the store is an [Evicter].
func (l *Ledger) Evict(ctx context.Context, author AuthorID) error {
	return l.deleteLog(ctx, author, func(ctx context.Context, author AuthorID) error {
		if _, err := l.Fault(author); errors.Is(err, ErrNotFound) {
			return l.store.Forget(ctx, author)
		}
		if store, ok := l.store.(Evicter); ok {
			return store.Evict(ctx, author)
		}
		return fmt.Errorf("evicting the frozen log of %s: %w", author, errors.ErrUnsupported)
	})
}

// deleteLog calls del with the log locked. It does not load the log, which may be corrupt.
func (l *Ledger) deleteLog(ctx context.Context, author AuthorID, del func(context.Context, AuthorID) error) error {
	s := l.acquire(author)
	defer l.release(s)
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.loaded, s.authorState = false, nil
	return del(ctx, author)
}
