package statemap

import "crypto/sha256"

// Partial returns a map of which only the root hash is known. [Map.Set] works for the keys that [Map.Reveal] has
// accepted, and gives the same root as in the whole map. It panics rather than change an unknown subtree. Len, Delete
// and Prove need a whole map.
func Partial(root Hash) Map { return Map{root: hiddenNode(root)} }

// hiddenNode returns a subtree of which only the hash is known.
func hiddenNode(h Hash) *node {
	if h == (Hash{}) {
		return nil
	}
	return &node{hash: h}
}

func (n *node) isHidden() bool { return n.leaf == nil && n.children == [2]*node{} }

// Reveal verifies that key has value, or is absent if value is nil, and adds the path of p to a [Partial] map.
func (m *Map) Reveal(key, value []byte, p Proof) (err error) {
	k, end := Hash(sha256.Sum256(key)), p.other
	if value == nil {
		err = VerifyAbsent(m.Root(), key, p)
	} else {
		end, err = &leaf{k, sha256.Sum256(value)}, VerifyMember(m.Root(), key, value, p)
	}
	if err == nil {
		m.root = m.root.reveal(0, &k, p.siblings, end)
	}
	return err
}

// reveal returns n with the verified path of key, which ends in a leaf or in nothing. n is nil below a hidden node.
func (n *node) reveal(depth int, key *Hash, siblings []Hash, end *leaf) *node {
	if depth == len(siblings) {
		if end == nil {
			return nil
		}
		return newLeaf(end)
	}
	var half [2]*node
	b := bit(key, depth)
	if n == nil || n.isHidden() {
		half[1-b] = hiddenNode(siblings[depth])
	} else {
		half = n.children
	}
	half[b] = half[b].reveal(depth+1, key, siblings, end)
	return newNode(half)
}
