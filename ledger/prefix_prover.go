package ledger

import (
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"
)

// prefixProver builds inclusion proofs for a log of goal entries when only the first size entries are stored. The
// hashes of later subtrees come from the consistency proof between the two sizes (RFC 6962, section 2.1.2).
type prefixProver struct {
	size, goal uint64
	stored     tlog.HashReader // hashes of the first size entries
	after      map[subtree]tlog.Hash
}

// subtree identifies the Merkle subtree over the entries [lo, hi).
type subtree struct{ lo, hi uint64 }

// split returns the index of the first entry in t's right child.
func (t subtree) split() uint64 { return t.lo + 1<<(bits.Len64(t.hi-t.lo-1)-1) }

// newPrefixProver returns a prefixProver. growth is a verified consistency proof from size to goal, ordered from leaf
// to root.
func newPrefixProver(size, goal uint64, stored tlog.HashReader, growth []tlog.Hash) *prefixProver {
	r := &prefixProver{size, goal, stored, map[subtree]tlog.Hash{}}
	for t := (subtree{0, goal}); t.hi != size && len(growth) > 0; growth = growth[:len(growth)-1] {
		mid, last := t.split(), growth[len(growth)-1]
		if size <= mid {
			r.after[subtree{mid, t.hi}] = last
			t.hi = mid
		} else {
			t.lo = mid
		}
	}
	return r
}

// prove returns the inclusion proof (RFC 6962, section 2.1.1) for index in the tree of r.goal entries. index must be
// below r.size.
func (r *prefixProver) prove(index uint64) ([]tlog.Hash, error) {
	var proof []tlog.Hash
	for t := (subtree{0, r.goal}); t.hi-t.lo > 1; {
		mid := t.split()
		near, far := subtree{t.lo, mid}, subtree{mid, t.hi}
		if index >= mid {
			near, far = far, near
		}
		h, err := r.hash(far)
		if err != nil {
			return nil, err
		}
		proof = append([]tlog.Hash{h}, proof...)
		t = near
	}
	return proof, nil
}

func (r *prefixProver) hash(t subtree) (tlog.Hash, error) {
	if h, ok := r.after[t]; ok {
		return h, nil
	}
	if t.lo >= r.size {
		return tlog.Hash{}, ErrNotFound
	}
	if n := t.hi - t.lo; t.hi <= r.size && n&(n-1) == 0 {
		level := bits.TrailingZeros64(n)
		hashes, err := r.stored.ReadHashes([]int64{tlog.StoredHashIndex(level, int64(t.lo>>level))})
		if err != nil {
			return tlog.Hash{}, err
		}
		return hashes[0], nil
	}
	left, err := r.hash(subtree{t.lo, t.split()})
	if err != nil {
		return tlog.Hash{}, err
	}
	right, err := r.hash(subtree{t.split(), t.hi})
	return tlog.NodeHash(left, right), err
}
