package notices

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
)

const (
	recordKey  = "notice/"
	custodyKey = "custody/"
	// maxPerAuthor limits the bytes of an author's restrictions, each about 3 kB.
	maxPerAuthor = 2 << 20
	// maxStrangers limits the bytes of all notices of authors that the user does not use.
	maxStrangers = 24 << 20
	// maxWrite is about how many bytes go into one transaction.
	maxWrite = 256 << 10
	// maxLookupTimes limits the authors whose last lookup is remembered.
	maxLookupTimes = 16 << 10
)

// StoreDeps are the dependencies of a [Store].
type StoreDeps struct {
	Self    ledger.AuthorID // this node's author
	Records kv.Bucket
	Ledger  *ledger.Ledger
	// Concerns reports whether r may revoke something in the local copy of author's log.
	Concerns func(author ledger.AuthorID, r *ledger.Revoke) bool
}

// A Store holds notices, and says what they mean for the entries of logs.
type Store struct {
	deps     StoreDeps
	log      *slog.Logger
	lookedUp *lru.LRU[ledger.AuthorID, lookupResult]
	proven   *lru.LRU[ledger.AuthorID, cachedProven]

	writeMu sync.Mutex               // serializes changes; readers do not wait for the disk
	custody map[ledger.AuthorID]bool // the authors with a saved custodyKey

	mu      sync.RWMutex
	sets    map[ledger.AuthorID]set
	bytes   int
	changes uint64 // how often sets has changed
}

// OpenStore returns a Store with the saved notices, and has the ledger apply them.
func OpenStore(deps StoreDeps, log *slog.Logger) (*Store, error) {
	s := &Store{
		deps:     deps,
		log:      log,
		lookedUp: lru.New[ledger.AuthorID, lookupResult](maxLookupTimes),
		proven:   lru.New[ledger.AuthorID, cachedProven](maxCachedProven),
		custody:  map[ledger.AuthorID]bool{},
		sets:     map[ledger.AuthorID]set{},
	}
	err := deps.Records.View(func(tx kv.Txn) error {
		for key, data := range tx.Each(recordKey, "") {
			all, _ := decode(bytes.Clone(data)) // the next lookup replaces a damaged one
			for _, n := range all {
				if n.slot > 0 && keyOf(n) != recordKey+key {
					n = n.inHashSlot()
				}
				if keyOf(n) != recordKey+key {
					continue
				}
				if s.sets[n.author] == nil {
					s.sets[n.author] = set{}
				}
				s.sets[n.author][n.slot], s.bytes = n, s.bytes+len(n.data)
			}
		}
		for author := range tx.Each(custodyKey, "") {
			s.custody[ledger.AuthorID(author)] = true
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading the saved notices: %w", err)
	}
	deps.Ledger.ApplyRestrictions(s.provenEntries)
	deps.Ledger.ApplyNotices(s.abandonedReason)
	return s, nil
}

func keyOf(n *notice) string { return fmt.Sprintf("%s%s/%d", recordKey, n.author, n.slot) }

func (s *Store) get(author ledger.AuthorID) set {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.sets[author]
}

func (s *Store) all() map[ledger.AuthorID]set {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return maps.Clone(s.sets)
}

func (s *Store) size() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.bytes
}

// add stores those of the notices that are about author in this network, and newer than the stored ones. It reports
// whether there were any. Unless the log is forked, the only restrictions that it stores are revocations.
func (s *Store) add(author ledger.AuthorID, all []*notice) bool {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	old, next := s.get(author), set{}
	maps.Copy(next, old)
	all = slices.DeleteFunc(slices.Clone(all), func(n *notice) bool {
		return n.origin != ledger.Origin(s.deps.Ledger.Network(), author)
	})
	isOnlyForForks := func(n *notice) bool { return n.entry != nil && n.revoke == nil }
	for _, n := range all {
		if !isOnlyForForks(n) {
			next.put(n)
		}
	}
	log, fork := s.localLog(author), next[forkSlot]
	for _, n := range all {
		if isOnlyForForks(n) && (log.isFrozen || (fork != nil && fork.version.Keys >= n.version.Keys)) {
			next.put(n)
		}
	}
	next.trim(maxPerAuthor, old, func() map[Slot]bool {
		needed := map[Slot]bool{}
		for _, n := range s.missing(next, log) {
			needed[n.slot] = (n.revoke == nil && log.isFrozen) || (n.revoke != nil && s.deps.Concerns(author, n.revoke))
		}
		return needed
	})
	if maps.Equal(old, next) {
		return false
	}
	s.replace(author, next)
	return true
}

// saveCustody records whether this node republishes author's saved notices after a restart. It must not republish
// those that it has only looked up, because that would reveal whom the user trusts.
func (s *Store) saveCustody(author ledger.AuthorID, has bool) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if has = has && s.get(author).isUrgent(); has == s.custody[author] {
		return
	}
	var value []byte
	if delete(s.custody, author); has {
		s.custody[author], value = true, []byte{}
	}
	if err := s.save(map[string][]byte{custodyKey + string(author): value}); err != nil {
		s.log.Warn("cannot save which revocations to republish", "author", author, "err", err)
	}
}

func (s *Store) remove(author ledger.AuthorID) {
	s.saveCustody(author, false)
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	s.replace(author, nil)
	s.forgetPeerFileDate(author)
}

// replace sets the notices of author. If the disk fails, they last until the node stops. The caller holds writeMu.
func (s *Store) replace(author ledger.AuthorID, next set) {
	s.mu.Lock()
	s.changes++
	old := s.sets[author]
	if s.sets[author], s.bytes = next, s.bytes+next.size()-old.size(); len(next) == 0 {
		delete(s.sets, author)
	}
	s.mu.Unlock()
	changes := map[string][]byte{} // nil deletes
	for slot, n := range old {
		if next[slot] == nil && (slot != headSlot || n.version.Keys > 0) {
			changes[keyOf(n)] = nil
		}
	}
	for slot, n := range next {
		isNew := old[slot] != n
		if slot == headSlot { // it changes often, and only its key changes must last
			isNew = n.version.Keys > 0 && (old[slot] == nil || n.version.Keys > old[slot].version.Keys)
		}
		if isNew {
			changes[keyOf(n)] = n.data
		}
	}
	if err := s.save(changes); err != nil {
		s.log.Warn("cannot save a revocation or key change", "author", author, "err", err)
	}
}

func (s *Store) save(changes map[string][]byte) (err error) {
	for len(changes) > 0 && err == nil {
		batch, size := map[string][]byte{}, 0
		for key, data := range changes {
			delete(changes, key)
			if batch[key], size = data, size+len(key)+len(data); size > maxWrite {
				break
			}
		}
		err = s.deps.Records.Update(func(tx kv.Txn) (err error) {
			for key, data := range batch {
				if data == nil {
					err = errors.Join(err, tx.Delete(key))
				} else {
					err = errors.Join(err, tx.Set(key, data))
				}
			}
			return err
		})
	}
	return err
}

// evict drops the sets of authors that are not kept until they take at most limit bytes.
func (s *Store) evict(limit int, kept map[ledger.AuthorID]bool) {
	sets, costs := s.all(), map[ledger.AuthorID]float64{}
	for author, set := range sets {
		if !kept[author] {
			costs[author] = set.costPerWork()
		}
	}
	byCost := func(a, b ledger.AuthorID) int { return cmp.Compare(costs[a], costs[b]) }
	for _, author := range slices.SortedFunc(maps.Keys(costs), byCost) {
		if limit -= sets[author].size(); limit < 0 {
			s.remove(author)
		}
	}
}

// Status compares an author's notices with the local log.
type Status struct {
	Log      Version   // zero if the log is not stored
	Head     Version   // zero if no head is known
	Proof    []byte    // of the head
	Evidence []byte    // of a fork; may be nil
	LookedUp time.Time // when a node near the key last answered a lookup; zero if none has since the start
	// OnlyNeighbours means that no outside node answered that lookup, although the Router expects some.
	OnlyNeighbours bool
	// HasOutside means that the Router expects outside nodes, and one of them answered that lookup.
	HasOutside bool
	// HasAuthor means that a node in the site answered that lookup, and claimed to be the author's.
	HasAuthor bool
}

// Status returns what is known about author.
func (s *Store) Status(author ledger.AuthorID) Status {
	set, log := s.get(author), s.localLog(author)
	last, _ := s.lookedUp.Peek(author)
	st := Status{
		Log:            log.Version,
		LookedUp:       last.at,
		OnlyNeighbours: last.onlyNeighbours,
		HasOutside:     last.hasOutside,
		HasAuthor:      last.hasAuthor,
	}
	if n := set[headSlot]; n != nil {
		st.Head, st.Proof = n.version, n.data
	}
	if n := set[forkSlot]; n != nil {
		st.Evidence = n.data
	}
	return st
}
