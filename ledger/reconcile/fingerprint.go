package reconcile

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
)

// total is the count and hash sum of a set of log heads. The zero value represents the empty set.
type total struct {
	sum   [8]uint64 // sum of the heads' hashes mod 2^512, least significant word first
	count uint64
}

func (t *total) add(it *item) {
	h := it.hash()
	var carry uint64
	for i := range t.sum {
		t.sum[i], carry = bits.Add64(t.sum[i], binary.LittleEndian.Uint64(h[8*i:]), carry)
	}
	t.count++
}

func (t *total) remove(it *item) {
	h := it.hash()
	var borrow uint64
	for i := range t.sum {
		t.sum[i], borrow = bits.Sub64(t.sum[i], binary.LittleEndian.Uint64(h[8*i:]), borrow)
	}
	t.count--
}

func (t *total) merge(o *total) {
	var carry uint64
	for i := range t.sum {
		t.sum[i], carry = bits.Add64(t.sum[i], o.sum[i], carry)
	}
	t.count += o.count
}

// salt is a random value, chosen per reconciliation session, that is mixed into the short hashes by which two nodes
// compare their log heads.
type salt [8]byte

// shortHash is a truncated, salted hash by which two nodes compare log heads. It is called a fingerprint if it covers
// all heads in a range of author IDs, and a tag if it covers one head.
type shortHash [shortHashLen]byte

const shortHashLen = 5

func (s salt) fingerprint(t *total) shortHash {
	var b [80]byte
	copy(b[:], s[:])
	binary.BigEndian.PutUint64(b[8:], t.count)
	for i, w := range t.sum {
		binary.LittleEndian.PutUint64(b[16+8*i:], w)
	}
	h := sha256.Sum256(b[:])
	return shortHash(h[:shortHashLen])
}

func (s salt) tag(it *item) shortHash {
	var b [72]byte
	copy(b[:], s[:])
	h := it.hash()
	copy(b[8:], h[:])
	sum := sha256.Sum256(b[:])
	return shortHash(sum[:shortHashLen])
}
