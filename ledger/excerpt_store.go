package ledger

import (
	"math"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// An excerptStore has the proved parts of one log at one checkpoint. It records each read of another part, so a caller
// that ignores an error cannot mistake an unknown part for an absent one.
type excerptStore struct {
	Store  // empty
	head   Head
	leaves map[uint64][]byte
	hashes map[int64]tlog.Hash
	state  *authorState // a nil item is proved to be absent
	ledger *Ledger      // reads this store

	missed   excerptQuery
	needsLog bool // no proof answers one of the reads
}

func newExcerptStore(head Head, last *verifiedProof) *excerptStore {
	s := &excerptStore{
		Store:  NewMem(),
		head:   head,
		leaves: map[uint64][]byte{0: last.inception.Leaf},
		hashes: map[int64]tlog.Hash{},
		state:  newAuthorState(),
	}
	s.state.keys, s.state.tree, s.state.require = last.log, statemap.Partial(last.entry.State), s.require
	return s
}

// open creates s.ledger, with the log already loaded.
func (s *excerptStore) open(network string, events []KeyEvent) error {
	s.ledger = New(s, network)
	edge, err := s.ledger.frontierAt(s.head.Author, s.head.Size)
	if err != nil {
		return err
	}
	if edge.root() != s.head.Root {
		return ErrBadProof
	}
	log := s.ledger.acquire(s.head.Author) // never released, so never evicted
	log.inception, log.events, log.authorState = s.leaves[0], events, s.state
	log.head, log.frontier, log.validSize, log.loaded = s.head, edge, s.head.Size, true
	return nil
}

// addPath saves the hashes on and beside the verified path from the subtree [from, to) down to e. It returns the hash
// of that subtree. See RFC 6962, section 2.1.1.
func (s *excerptStore) addPath(from, to uint64, e excerptEntry) tlog.Hash {
	if to-from == 1 {
		return s.addHash(from, to, tlog.RecordHash(e.Entry))
	}
	middle, sibling := from+1<<(bits.Len64(to-from-1)-1), e.Proof[len(e.Proof)-1]
	e.Proof = e.Proof[:len(e.Proof)-1]
	if e.Index < middle {
		return s.addHash(from, to, tlog.NodeHash(s.addPath(from, middle, e), s.addHash(middle, to, sibling)))
	}
	return s.addHash(from, to, tlog.NodeHash(s.addHash(from, middle, sibling), s.addPath(middle, to, e)))
}

// addHash saves h if the subtree [from, to) is complete, and returns it.
func (s *excerptStore) addHash(from, to uint64, h tlog.Hash) tlog.Hash {
	if level := bits.TrailingZeros64(to - from); to-from == 1<<level {
		s.hashes[tlog.StoredHashIndex(level, int64(from>>level))] = h
	}
	return h
}

// require returns ErrUnsettled unless the value or absence of key is proved.
func (s *excerptStore) require(key string) error {
	if _, ok := s.state.items[key]; !ok {
		s.missed.Keys = append(s.missed.Keys, key)
		return ErrUnsettled
	}
	return nil
}

func (s *excerptStore) needLog() error {
	s.needsLog = true
	return ErrUnsettled
}

func (s *excerptStore) States(AuthorID) ([]Item, error)     { return nil, s.needLog() }
func (s *excerptStore) Heads(AuthorID, int) ([]Head, error) { return nil, s.needLog() }

func (s *excerptStore) Head(author AuthorID) (Head, error) {
	if author != s.head.Author {
		return Head{}, s.needLog()
	}
	return s.head, nil
}

func (s *excerptStore) State(author AuthorID, key string) ([]byte, error) {
	if author != s.head.Author {
		return nil, s.needLog()
	}
	if value := s.state.get(key); value != nil {
		return value, nil
	}
	return nil, ErrNotFound // also after a miss: the reader goes on, so one request gets all of its keys
}

func (s *excerptStore) Leaves(author AuthorID, from, to uint64) ([][]byte, error) {
	if author != s.head.Author || to != from+1 {
		return nil, s.needLog()
	}
	if leaf, ok := s.leaves[from]; ok {
		return [][]byte{leaf}, nil
	}
	s.missed.Entries = append(s.missed.Entries, from)
	return nil, ErrUnsettled
}

func (s *excerptStore) Hashes(author AuthorID, indexes []int64) (hashes []tlog.Hash, _ error) {
	if author != s.head.Author {
		return nil, s.needLog()
	}
	lowest, entry := math.MaxInt, uint64(0)
	for _, index := range indexes {
		if h, ok := s.hashes[index]; ok {
			hashes = append(hashes, h)
		} else if level, n := tlog.SplitStoredHashIndex(index); level < lowest {
			lowest, entry = level, uint64(n+1)<<level-1
		}
	}
	if len(hashes) < len(indexes) { // the path into the lowest subtree passes the others
		s.missed.Entries = append(s.missed.Entries, entry)
		return nil, ErrUnsettled
	}
	return hashes, nil
}
