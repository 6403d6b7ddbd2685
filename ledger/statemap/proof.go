package statemap

import (
	"crypto/sha256"
	"errors"
	"fmt"
)

// ErrBadProof means that a proof is malformed or fails verification.
var ErrBadProof = errors.New("proof about the state does not verify")

const (
	// maxDepth is the maximum number of sibling hashes in a proof. A longer proof would need two keys whose SHA-256
	// hashes share the first 255 bits, which is infeasible to find.
	maxDepth = 255

	// MaxProof is the largest proof in bytes.
	MaxProof = 2 + maxDepth*sha256.Size + 2*sha256.Size
)

// Proof is a Merkle proof of a key's value or absence. The zero Proof proves any key absent from the empty map.
type Proof struct {
	siblings []Hash // sibling hashes along the key's path, from the root down
	other    *leaf  // set if the path ends at a different key's leaf
}

// IsZero reports whether p is the zero Proof.
func (p Proof) IsZero() bool { return len(p.siblings) == 0 && p.other == nil }

// VerifyMember checks that p proves that key has value in the map with the given root.
func VerifyMember(root Hash, key, value []byte, p Proof) error {
	if p.other != nil {
		return fmt.Errorf("%w: it shows that the key is absent", ErrBadProof)
	}
	k := Hash(sha256.Sum256(key))
	return p.verify(root, &k, hashLeaf(k, sha256.Sum256(value)))
}

// VerifyAbsent checks that p proves that key is absent from the map with the given root.
func VerifyAbsent(root Hash, key []byte, p Proof) error {
	k := Hash(sha256.Sum256(key))
	if p.other == nil {
		return p.verify(root, &k, Hash{})
	}
	if p.other.key == k {
		return fmt.Errorf("%w: it shows that the key is there", ErrBadProof)
	}
	for depth := range p.siblings {
		if depth < maxDepth && bit(&k, depth) != bit(&p.other.key, depth) {
			return fmt.Errorf("%w: the other key is not on this path", ErrBadProof)
		}
	}
	return p.verify(root, &k, hashLeaf(p.other.key, p.other.value))
}

// verify checks that p leads from a subtree up to the given Merkle root. end is that subtree's hash. key is the hash
// of a map key, and its bits give the path between the two.
func (p Proof) verify(root Hash, key *Hash, end Hash) error {
	if len(p.siblings) > maxDepth {
		return fmt.Errorf("%w: %d hashes, the limit is %d", ErrBadProof, len(p.siblings), maxDepth)
	}
	if n := len(p.siblings); n > 0 && p.siblings[n-1] == (Hash{}) {
		return fmt.Errorf("%w: it goes further down than the tree", ErrBadProof)
	}
	h := end
	for depth := len(p.siblings) - 1; depth >= 0; depth-- {
		if bit(key, depth) == 0 {
			h = hashNode(h, p.siblings[depth])
		} else {
			h = hashNode(p.siblings[depth], h)
		}
	}
	if h != root {
		return fmt.Errorf("%w: it leads to another root", ErrBadProof)
	}
	return nil
}

// Encode returns the bytes described in the package comment.
func (p Proof) Encode() []byte {
	b := make([]byte, 0, 2+(len(p.siblings)+2)*sha256.Size)
	b = append(b, byte(len(p.siblings)), 0)
	for i := range p.siblings {
		b = append(b, p.siblings[i][:]...)
	}
	if p.other != nil {
		b[1] = 1
		b = append(append(b, p.other.key[:]...), p.other.value[:]...)
	}
	return b
}

// DecodeProof parses the exact output of [Proof.Encode]. It does not verify the proof.
func DecodeProof(b []byte) (Proof, error) {
	if len(b) < 2 || b[1] > 1 || len(b) != 2+(int(b[0])+2*int(b[1]))*sha256.Size {
		return Proof{}, fmt.Errorf("%w: malformed, %d bytes", ErrBadProof, len(b))
	}
	var p Proof
	n, end := int(b[0]), b[1]
	b = b[2:]
	for range n {
		p.siblings = append(p.siblings, Hash(b[:sha256.Size]))
		b = b[sha256.Size:]
	}
	if end == 1 {
		p.other = &leaf{Hash(b[:sha256.Size]), Hash(b[sha256.Size:])}
	}
	if n > 0 && p.siblings[n-1] == (Hash{}) {
		return Proof{}, fmt.Errorf("%w: it goes further down than the tree", ErrBadProof)
	}
	return p, nil
}
