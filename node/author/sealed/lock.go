package sealed

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"math/bits"
)

const (
	// KeySize is the size in bytes of keys, key shares and seeds.
	KeySize = 16
	// MaxTrustees limits the people among whom a key is split. A Lock stores one masked copy of the key for each
	// possible quorum, so 7 trustees need at most 35 copies (7 choose 3).
	MaxTrustees = 7
)

// Lock stores a key so that any quorum of trustees can recover it from their key shares.
type Lock struct {
	Hashes []byte `json:"hashes"`          // a hash of each trustee's share, concatenated
	Masks  []byte `json:"masks,omitempty"` // the masked key for each quorum, concatenated
}

// Random returns KeySize random bytes, for a key, key share or seed.
func Random() []byte {
	b := make([]byte, KeySize)
	_, _ = rand.Read(b) // it never fails
	return b
}

// Derive derives a KeySize-byte subkey of secret for the given purpose, with HMAC-SHA256.
func Derive(secret []byte, purpose ...any) []byte {
	h := hmac.New(sha256.New, secret)
	fmt.Fprintln(h, purpose...)
	return h.Sum(nil)[:KeySize]
}

// groups returns every way to choose need out of n holders of key shares. Each is a bit mask with one bit per holder.
func groups(n, need int) (all []uint) {
	for g := range uint(1) << n {
		if bits.OnesCount(g) == need {
			all = append(all, g)
		}
	}
	return all
}

// masked returns b XORed with a hash of each key share in parts that the bit mask group selects. It returns nil if one
// of those shares is missing.
func masked(b []byte, parts [][]byte, group uint) []byte {
	out := append([]byte(nil), b...)
	for i, part := range parts {
		if group&(1<<i) == 0 {
			continue
		}
		if part == nil {
			return nil
		}
		subtle.XORBytes(out, out, Derive(part, "mask", group))
	}
	return out
}

// NewLock returns a Lock from which a quorum of the key shares in parts can recover key; need is the size of the
// quorum. If key is nil, the Lock only verifies shares. context is included in the hashes, so that a share is not
// valid for another lock.
func NewLock(key []byte, parts [][]byte, need int, context string) (l Lock) {
	for _, part := range parts {
		l.Hashes = append(l.Hashes, Derive(part, "hash", context)...)
	}
	for _, g := range groups(len(parts), need) {
		if key != nil {
			l.Masks = append(l.Masks, masked(key, parts, g)...)
		}
	}
	return l
}

func nth(b []byte, i int) []byte {
	if i < 0 || (i+1)*KeySize > len(b) {
		return nil
	}
	return b[i*KeySize : (i+1)*KeySize]
}

// VerifyPart reports whether part is the key share that was passed to [NewLock] at index trustee. context must be the
// same as in that call.
func (l Lock) VerifyPart(trustee int, part []byte, context string) bool {
	return len(part) == KeySize && hmac.Equal(nth(l.Hashes, trustee), Derive(part, "hash", context))
}

// Open recovers the key from its shares, or returns nil if there are too few. need is the quorum size that was passed
// to [NewLock]. parts has one element per holder of a share: the verified share, or nil if it is missing.
func (l Lock) Open(parts [][]byte, need int) []byte {
	for i, g := range groups(min(len(parts), MaxTrustees), need) {
		if key := masked(nth(l.Masks, i), parts, g); len(key) == KeySize {
			return key
		}
	}
	return nil
}
