// Package statemap implements a sparse Merkle map. One root hash commits to a set of keys and
// values, and a short proof shows the value or absence of a key. The package does no I/O and is
// independent of the ledger.
//
// Keys and values are arbitrary bytes. The SHA-256 of a key is its path in a binary tree of depth
// 256, most significant bit first, with 0 to the left. The hash of a subtree is
//
//	nothing in it    32 zero bytes
//	one key in it    SHA-256(0x02 || SHA-256(key) || SHA-256(value))
//	more             SHA-256(0x03 || hash of the left half || hash of the right half)
//
// so a path ends once it is unique, after about log2(n) hashes for n keys. The root is the hash of
// the whole tree, and does not depend on insertion order. (The prefixes 0x00 and 0x01 are reserved
// for RFC 6962 logs, for domain separation.)
//
// The map with the keys "a" and "b" and the values "1" and "2": SHA-256("a") is
// ca97…, which begins with the bit 1; SHA-256("b") is 3e23…, which begins with
// 0. The root is SHA-256(0x03 || leaf of b || leaf of a) with
//
//	leaf of a  SHA-256(0x02 || SHA-256("a") || SHA-256("1"))
//	leaf of b  SHA-256(0x02 || SHA-256("b") || SHA-256("2"))
//
// # Proof
//
// A proof lists the sibling hashes along a key's path from the root. The path ends at the key
// itself (membership), or at an empty subtree or another key (absence). The encoding has at most
// MaxProof bytes:
//
//	n      1 byte   number of sibling hashes
//	end    1 byte   0: the key itself or nothing; 1: another key
//	hashes n * 32   from the root down
//	other  64       SHA-256(key) and SHA-256(value) of the other key, if end is 1
//
// (The construction is that of the compact sparse Merkle trees of R. Dahlberg,
// T. Pulls, R. Peeters, "Efficient Sparse Merkle Trees", 2016, with the short
// cut for lone leaves that Diem and Penumbra's jmt use.)
package statemap

import "crypto/sha256"

// Hash is a SHA-256.
type Hash [sha256.Size]byte

const (
	leafTag = 0x02
	nodeTag = 0x03
)

func hashLeaf(key, value Hash) Hash { return hashPair(leafTag, key, value) }

func hashNode(left, right Hash) Hash { return hashPair(nodeTag, left, right) }

func hashPair(tag byte, a, b Hash) Hash {
	var buf [1 + 2*sha256.Size]byte
	buf[0] = tag
	copy(buf[1:], a[:])
	copy(buf[1+sha256.Size:], b[:])
	return sha256.Sum256(buf[:])
}

// bit returns the bit of h at position depth, which selects the left (0) or right (1) child.
func bit(h *Hash, depth int) byte { return h[depth/8] >> (7 - depth%8) & 1 }

// Map is a sparse Merkle map that stores only the hashes of its keys and values. The zero Map is empty. Copying a Map
// yields an independent snapshot in constant time. A Map must not be modified concurrently, but different copies may
// be.
type Map struct {
	root *node
	size int
}

// node is a subtree that is not empty. Nodes never change.
type node struct {
	hash     Hash
	children [2]*node // the left and right subtrees; set only in an interior node
	leaf     *leaf    // hashes of the key and value; set only if the subtree has exactly one key
}

type leaf struct{ key, value Hash }

// Len is the number of keys.
func (m *Map) Len() int { return m.size }

// Root is the hash that commits to the whole map.
func (m *Map) Root() Hash { return m.root.sum() }

func (n *node) sum() Hash {
	if n == nil {
		return Hash{}
	}
	return n.hash
}

// Set sets the value of key.
func (m *Map) Set(key, value []byte) {
	l := &leaf{sha256.Sum256(key), sha256.Sum256(value)}
	added := false
	m.root = m.root.set(0, l, &added)
	if added {
		m.size++
	}
}

// Delete removes key, if it is present.
func (m *Map) Delete(key []byte) {
	k := Hash(sha256.Sum256(key))
	deleted := false
	m.root = m.root.without(0, &k, &deleted)
	if deleted {
		m.size--
	}
}

func newLeaf(l *leaf) *node { return &node{hash: hashLeaf(l.key, l.value), leaf: l} }

// newNode returns an interior node. At least one of the two children must be non-nil.
func newNode(half [2]*node) *node {
	return &node{hash: hashNode(half[0].sum(), half[1].sum()), children: half}
}

func (n *node) set(depth int, l *leaf, added *bool) *node {
	switch {
	case n == nil:
		*added = true
		return newLeaf(l)
	case n.leaf != nil && n.leaf.key == l.key:
		return newLeaf(l)
	case n.leaf != nil:
		*added = true
		return join(depth, n, newLeaf(l))
	case n.isHidden():
		panic("statemap: the key was not revealed")
	}
	half := n.children
	b := bit(&l.key, depth)
	half[b] = half[b].set(depth+1, l, added)
	return newNode(half)
}

// join returns a subtree that holds the leaves a and b, whose keys must differ. depth is the subtree's distance from
// the root, in levels.
func join(depth int, a, b *node) *node {
	var half [2]*node
	at, bt := bit(&a.leaf.key, depth), bit(&b.leaf.key, depth)
	if at == bt {
		half[at] = join(depth+1, a, b)
	} else {
		half[at], half[bt] = a, b
	}
	return newNode(half)
}

func (n *node) without(depth int, key *Hash, deleted *bool) *node {
	switch {
	case n == nil:
		return nil
	case n.leaf != nil && n.leaf.key == *key:
		*deleted = true
		return nil
	case n.leaf != nil:
		return n
	}
	half := n.children
	b := bit(key, depth)
	half[b] = half[b].without(depth+1, key, deleted)
	if !*deleted {
		return n
	}
	for i, left := range half { // a leaf without a sibling replaces its parent
		if half[1-i] == nil && (left == nil || left.leaf != nil) {
			return left
		}
	}
	return newNode(half)
}

// Prove returns a proof of key's value or absence, to be verified against Root.
func (m *Map) Prove(key []byte) Proof {
	k := Hash(sha256.Sum256(key))
	var p Proof
	n := m.root
	for depth := 0; n != nil && n.leaf == nil; depth++ {
		b := bit(&k, depth)
		p.siblings = append(p.siblings, n.children[1-b].sum())
		n = n.children[b]
	}
	if n != nil && n.leaf.key != k {
		p.other = n.leaf
	}
	return p
}
