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
	// KeySize is that of keys, parts and seeds, in bytes.
	KeySize = 16
	// MaxTrustees keeps the groups few: there are at most 35.
	MaxTrustees = 7
)

// Lock gives its key to any group of trustees that is large enough.
type Lock struct {
	Hashes []byte `json:"hashes"`          // of each trustee's part
	Masks  []byte `json:"masks,omitempty"` // of each group
}

// Random is a new key, part or seed.
func Random() []byte {
	b := make([]byte, KeySize)
	_, _ = rand.Read(b) // it never fails
	return b
}

// Derive makes one secret of another, for a purpose.
func Derive(secret []byte, purpose ...any) []byte {
	h := hmac.New(sha256.New, secret)
	fmt.Fprintln(h, purpose...)
	return h.Sum(nil)[:KeySize]
}

// groups are all sets of need among n, as bits.
func groups(n, need int) (all []uint) {
	for g := range uint(1) << n {
		if bits.OnesCount(g) == need {
			all = append(all, g)
		}
	}
	return all
}

// masked is b, XOR a hash of each part in a group; nil: one is missing.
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

// NewLock locks a key; without one it has only the hashes. The context says what it is for, so that no part fits anywhere else.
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

// VerifyPart reports whether a part is that of a trustee.
func (l Lock) VerifyPart(trustee int, part []byte, context string) bool {
	return len(part) == KeySize && hmac.Equal(nth(l.Hashes, trustee), Derive(part, "hash", context))
}

// Open gives the key, or nil if the parts are too few. Those that are missing are nil, and the others fit.
func (l Lock) Open(parts [][]byte, need int) []byte {
	for i, g := range groups(min(len(parts), MaxTrustees), need) {
		if key := masked(nth(l.Masks, i), parts, g); len(key) == KeySize {
			return key
		}
	}
	return nil
}
