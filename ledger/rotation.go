package ledger

import (
	"fmt"
	"slices"
	"strconv"
)

// KeySet is the content of a log entry that sets an author's keys: the new signing keys, and the fingerprints of the
// keys that may later replace them.
type KeySet struct {
	Keys          []PublicKey // the author's new signing keys; 1 to MaxKeys, without duplicates
	Threshold     int         // how many of Keys must sign
	Next          []string    // fingerprints of the keys that may replace Keys; if empty, Keys can never change
	NextThreshold int         // how many keys in Next must sign the next key change; 0 if Next is empty
}

// State converts k to a KeyState.
func (k *KeySet) State() KeyState {
	return KeyState{Keys: k.Keys, Threshold: k.Threshold, Next: k.Next, NextThreshold: k.NextThreshold}
}

// Rotate is a log statement that replaces an author's keys. It must be signed by enough of the successor keys, whose
// fingerprints the log announced in advance. A thief of the current keys therefore cannot rotate them.
type Rotate struct{ KeySet }

// Recover is a Rotate that also voids the entries from VoidFrom up to the Recover itself.
type Recover struct {
	KeySet
	// VoidFrom is the index of the first log entry to invalidate, which must come after the previous change of keys.
	// If it is the index of the Recover entry itself, nothing is invalidated.
	VoidFrom uint64
}

// Retire is a log statement that ends a log permanently. Like a Rotate, it is signed by the successor keys that the
// log announced in advance. They also sign the final checkpoint. A Retire announces no further keys.
type Retire struct{ KeySet }

// keyEvent is a log statement that changes an author's signing keys: a Rotate, Recover or Retire.
type keyEvent interface {
	Statement
	keySet() *KeySet
}

func (k *KeySet) keySet() *KeySet { return k }

// Type implements Statement.
func (*Rotate) Type() string { return TypeRotate }

// Type implements Statement.
func (*Recover) Type() string { return TypeRecover }

// Type implements Statement.
func (*Retire) Type() string { return TypeRetire }

// Check implements Statement.
func (k *KeySet) Check() error {
	if err := checkField(len(k.Keys) > 0 && len(k.Keys) <= MaxKeys && len(k.Next) <= MaxKeys, "want 1 to %d keys", MaxKeys); err != nil {
		return err
	}
	for i, key := range k.Keys {
		if err := key.check(); err != nil {
			return fmt.Errorf("%w: key %d: %w", ErrBadEntry, i, err)
		}
		if slices.Contains(k.Keys[:i], key) {
			return fmt.Errorf("%w: key %d appears twice", ErrBadEntry, i)
		}
	}
	for i, f := range k.Next {
		if !isHex(f, fingerprintLen) || slices.Contains(k.Next[:i], f) {
			return fmt.Errorf("%w: next key %d is not a fingerprint, or appears twice", ErrBadEntry, i)
		}
	}
	if err := checkField(k.Threshold >= 1 && k.Threshold <= len(k.Keys), "threshold %d of %d keys", k.Threshold, len(k.Keys)); err != nil {
		return err
	}
	least := min(len(k.Next), 1)
	return checkField(k.NextThreshold >= least && k.NextThreshold <= len(k.Next), "threshold %d of %d next keys", k.NextThreshold, len(k.Next))
}

// Check implements Statement.
func (e *Recover) Check() error {
	if err := e.KeySet.Check(); err != nil {
		return err
	}
	return checkField(e.VoidFrom >= 1 && e.VoidFrom <= maxLogSize, "void from entry %d", e.VoidFrom)
}

// Check implements Statement.
func (e *Retire) Check() error {
	if err := e.KeySet.Check(); err != nil {
		return err
	}
	return checkField(len(e.Next) == 0, "a retired author has no next keys")
}

// subject returns the in-toto subject, which lists the keys' fingerprints.
func (k *KeySet) subject(AuthorID) []byte {
	b := []byte("[")
	for i, key := range k.Keys {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"name":"key/`...)
		b = strconv.AppendInt(b, int64(i), 10)
		b = append(b, `","digest":{"sha256":"`...)
		b = append(b, key.Fingerprint()...)
		b = append(b, `"}}`...)
	}
	return append(b, ']')
}

func (k *KeySet) appendFields(b []byte) []byte {
	b = append(b, `,"keys":`...)
	b = appendList(b, k.Keys, func(b []byte, key PublicKey) []byte { return appendBase64(b, key.encoded()) })
	b = appendNumber(b, "threshold", uint64(k.Threshold))
	if len(k.Next) > 0 {
		b = append(b, `,"next":`...)
		b = appendList(b, k.Next, appendString)
		b = appendNumber(b, "nextThreshold", uint64(k.NextThreshold))
	}
	return b
}

func (e *Recover) appendFields(b []byte) []byte {
	return appendNumber(e.KeySet.appendFields(b), "voidFrom", e.VoidFrom)
}

func (k *KeySet) readFields(r *jsonReader) {
	r.lit(`,"keys":`)
	r.list(MaxKeys, func(int) { k.Keys = append(k.Keys, r.publicKey()) })
	r.lit(`,"threshold":`)
	k.Threshold = int(r.num(MaxKeys))
	if r.opt(`,"next":`) {
		r.list(MaxKeys, func(int) { k.Next = append(k.Next, r.str(fingerprintLen)) })
		r.lit(`,"nextThreshold":`)
		k.NextThreshold = int(r.num(MaxKeys))
	}
}

func (e *Recover) readFields(r *jsonReader) {
	e.KeySet.readFields(r)
	r.lit(`,"voidFrom":`)
	e.VoidFrom = r.num(maxLogSize)
}

func (r *jsonReader) publicKey() PublicKey {
	var k PublicKey
	raw := r.base64(1 + len(k))
	if len(raw) != 1+len(k) || raw[0] != algEd25519 {
		r.fail("want an Ed25519 key behind its type byte")
		return k
	}
	copy(k[:], raw[1:])
	return k
}

// verifyKeyEvent checks the signatures on e, a log entry that replaces the author's keys with k. The new keys must
// have signed it. At least before.NextThreshold of the signers must be keys that the author announced in advance, in
// before.Next. The function by verifies a single signature.
func (e envelope) verifyKeyEvent(before KeyState, k *KeySet, by verifier) error {
	if err := e.verify(k.State(), by); err != nil {
		return err
	}
	committed := 0
	for _, s := range e.signatures {
		if slices.Contains(before.Next, s.keyID) {
			committed++
		}
	}
	if before.NextThreshold < 1 || committed < before.NextThreshold {
		return fmt.Errorf("%w: signed by %d of the author's next keys, but %d must sign",
			ErrBadSignature, committed, max(before.NextThreshold, 1))
	}
	return nil
}
