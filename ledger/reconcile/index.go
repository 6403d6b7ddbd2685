package reconcile

import (
	"bytes"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger"
)

// Index holds in memory the head (size and Merkle root) of each author log that a node stores, for comparison with a
// peer's. One lookup yields the count and hash sum of the heads in any range of author IDs. It is safe for concurrent
// use. A node fills it from its store at startup.
type Index struct {
	mu   sync.RWMutex
	root node
}

// NewIndex returns an empty index.
func NewIndex() *Index { return &Index{} }

// Set adds or updates a log's head. It ignores a head smaller than the known one, so updates may arrive out of order.
func (index *Index) Set(h Head) error {
	it, err := itemOf(h)
	if err != nil {
		return err
	}
	index.mu.Lock()
	defer index.mu.Unlock()
	if old := index.root.find(&it.id, 0); old != nil {
		if old.size > it.size || *old == it {
			return nil
		}
		index.root.delete(old.id, 0)
	}
	index.root.insert(&it, 0)
	return nil
}

// Remove deletes the author's head from the index.
func (index *Index) Remove(author ledger.AuthorID) {
	id, err := idOf(author)
	if err != nil {
		return
	}
	index.mu.Lock()
	defer index.mu.Unlock()
	if index.root.find(&id, 0) != nil {
		index.root.delete(id, 0)
	}
}

// Get returns the head of a log, if it is known.
func (index *Index) Get(author ledger.AuthorID) (Head, bool) {
	id, err := idOf(author)
	if err != nil {
		return Head{}, false
	}
	index.mu.RLock()
	defer index.mu.RUnlock()
	it := index.root.find(&id, 0)
	if it == nil {
		return Head{}, false
	}
	return it.head(), true
}

// Len returns the number of logs whose heads are in the index.
func (index *Index) Len() int {
	index.mu.RLock()
	defer index.mu.RUnlock()
	return int(index.root.count)
}

// has reports whether the index has a head with the same author, size and root.
func (index *Index) has(it *item) bool {
	index.mu.RLock()
	defer index.mu.RUnlock()
	mine := index.root.find(&it.id, 0)
	return mine != nil && *mine == *it
}

// totals splits the author ID range s into 1<<width equal parts, and returns the count and hash sum of the log heads
// in each.
func (index *Index) totals(s span, width uint8) []total {
	out := make([]total, 1<<width)
	index.mu.RLock()
	defer index.mu.RUnlock()
	for i := range out {
		index.root.addTotal(&out[i], s.child(width, uint8(i)), 0)
	}
	return out
}

// count returns the number of log heads in the author ID range s.
func (index *Index) count(s span) uint64 {
	index.mu.RLock()
	defer index.mu.RUnlock()
	return index.root.countIn(s, 0)
}

// items returns the log heads in the author ID range s, in order, and their number. If there are more than limit, it
// returns nil and the number.
func (index *Index) items(s span, limit uint64) ([]item, uint64) {
	index.mu.RLock()
	defer index.mu.RUnlock()
	n := index.root.countIn(s, 0)
	if n > limit {
		return nil, n
	}
	return index.root.appendItems(make([]item, 0, n), s, 0), n
}

// node is a node in a 16-ary trie of author IDs. A node at depth d holds the items that share a d-bit prefix. Leaves
// hold up to maxBucket sorted items.
type node struct {
	total
	children *[16]*node // subtrees, indexed by the next 4 bits of the author ID; nil in a leaf
	bucket   []item     // the log heads in a leaf node, sorted by author ID
}

const (
	nibble    = 4
	maxBucket = 32
)

func nibbleAt(id *[32]byte, depth uint8) uint8 { return id[depth/8] >> (nibble - depth%8) & 0xf }

func (n *node) find(id *[32]byte, depth uint8) *item {
	for n != nil && n.children != nil {
		n, depth = n.children[nibbleAt(id, depth)], depth+nibble
	}
	if n == nil {
		return nil
	}
	if i, ok := n.search(id); ok {
		return &n.bucket[i]
	}
	return nil
}

func (n *node) search(id *[32]byte) (int, bool) {
	return slices.BinarySearchFunc(n.bucket, id, func(it item, id *[32]byte) int {
		return bytes.Compare(it.id[:], id[:])
	})
}

// insert adds a log head to the subtree n, which is depth bits below the trie's root. The head's author ID must not be
// present yet.
func (n *node) insert(it *item, depth uint8) {
	n.add(it)
	if n.children == nil {
		i, _ := n.search(&it.id)
		n.bucket = slices.Insert(n.bucket, i, *it)
		if len(n.bucket) > maxBucket && depth < maxDepth {
			n.split(depth)
		}
		return
	}
	n.child(&it.id, depth).insert(it, depth+nibble)
}

func (n *node) split(depth uint8) {
	bucket := n.bucket
	n.children, n.bucket = new([16]*node), nil
	for i := range bucket {
		n.child(&bucket[i].id, depth).insert(&bucket[i], depth+nibble)
	}
}

func (n *node) child(id *[32]byte, depth uint8) *node {
	c := &n.children[nibbleAt(id, depth)]
	if *c == nil {
		*c = &node{}
	}
	return *c
}

// delete removes and returns the log head with the given author ID, which must be in the subtree n. n is depth bits
// below the trie's root. Subtrees that become small collapse into leaves.
func (n *node) delete(id [32]byte, depth uint8) item {
	var it item
	if n.children == nil {
		i, _ := n.search(&id)
		it = n.bucket[i]
		n.bucket = slices.Delete(n.bucket, i, i+1)
	} else {
		it = n.child(&id, depth).delete(id, depth+nibble)
	}
	n.total.remove(&it)
	if n.children != nil && n.count <= maxBucket/2 {
		n.bucket = n.appendItems(make([]item, 0, n.count), span{}, depth)
		n.children = nil
	}
	return it
}

// overlap compares the author ID range s with a trie node that is depth bits below the root and whose prefix agrees
// with s. inside reports whether all of the node's IDs are in s. The node's children first through last (0 to 15) are
// those that intersect s.
func overlap(s span, depth uint8) (inside bool, first, last uint8) {
	if depth >= s.depth {
		return true, 0, 15
	}
	rest := s.depth - depth // bits of the prefix below this node
	if rest >= nibble {
		i := uint8(s.prefix>>(rest-nibble)) & 0xf
		return false, i, i
	}
	first = uint8(s.prefix<<(nibble-rest)) & 0xf
	return false, first, first | (1<<(nibble-rest) - 1)
}

// addTotal adds to t the count and hash sum of the log heads below n that are in the author ID range s. n is depth
// bits below the trie's root, and its ID prefix must agree with that of s.
func (n *node) addTotal(t *total, s span, depth uint8) {
	inside, first, last := overlap(s, depth)
	switch {
	case inside:
		t.merge(&n.total)
	case n.children == nil:
		for i := range n.bucket {
			if s.has(&n.bucket[i].id) {
				t.add(&n.bucket[i])
			}
		}
	default:
		for _, c := range n.children[first : last+1] {
			if c != nil {
				c.addTotal(t, s, depth+nibble)
			}
		}
	}
}

func (n *node) countIn(s span, depth uint8) (count uint64) {
	inside, first, last := overlap(s, depth)
	switch {
	case inside:
		return n.count
	case n.children == nil:
		for i := range n.bucket {
			if s.has(&n.bucket[i].id) {
				count++
			}
		}
	default:
		for _, c := range n.children[first : last+1] {
			if c != nil {
				count += c.countIn(s, depth+nibble)
			}
		}
	}
	return count
}

func (n *node) appendItems(out []item, s span, depth uint8) []item {
	inside, first, last := overlap(s, depth)
	if n.children == nil {
		for i := range n.bucket {
			if inside || s.has(&n.bucket[i].id) {
				out = append(out, n.bucket[i])
			}
		}
		return out
	}
	for _, c := range n.children[first : last+1] {
		if c != nil {
			out = c.appendItems(out, s, depth+nibble)
		}
	}
	return out
}
