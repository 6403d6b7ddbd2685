package ledger

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/bits"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Inception is the first entry of an author's log. It declares the author's network and signing keys. It also lists
// the fingerprints of the successor keys, which alone can authorize the next change of keys.
type Inception struct {
	Network       string      // network name: up to 63 lower-case letters, digits and ". _ -"
	Keys          []PublicKey // the author's initial signing keys: 1 to MaxKeys, all distinct
	Threshold     int         // how many of Keys must sign
	Next          []string    // fingerprints of the keys that may replace Keys; if empty, Keys can never change
	NextThreshold int         // how many keys in Next must sign the next key change; 0 if Next is empty
	Work          Work        // optional proof of work, which earns the author storage quota
}

// Work is the proof of work in the first entry of an author's log. SHA-256(challenge || Nonce) must begin with Bits
// zero bits, with Nonce encoded as 8 big-endian bytes. challenge is the SHA-256 of that entry's JSON predicate without
// the members "work" and "state". The zero value means no proof of work.
type Work struct {
	Bits  int
	Nonce uint64
}

const maxWork = 64 // highest proof-of-work difficulty, in bits

func (in *Inception) keySet() *KeySet {
	return &KeySet{Keys: in.Keys, Threshold: in.Threshold, Next: in.Next, NextThreshold: in.NextThreshold}
}

// KeyState returns the author's initial keys and thresholds.
func (in *Inception) KeyState() KeyState { return in.keySet().State() }

// EncodeInception encodes in as the first entry of a new author's log, signed by keys.
func EncodeInception(in Inception, keys ...Key) ([]byte, error) {
	if err := in.check(); err != nil {
		return nil, err
	}
	return signEnvelope(statement(in.subject(), typeInception, in.predicate()), keys...)
}

// CheckNetwork returns an error if name is not a valid network name.
func CheckNetwork(name string) error {
	return checkField(isNetwork(name), "network name %q: use lower-case letters, digits and . _ -", clip(name))
}

func (in *Inception) check() error {
	if err := CheckNetwork(in.Network); err != nil {
		return err
	}
	if err := in.keySet().Check(); err != nil {
		return err
	}
	w := in.Work
	return checkField(w == Work{} || (w.Bits >= 1 && w.Bits <= maxWork && w.Nonce <= maxSafeInteger && in.workBits(w.Nonce) >= w.Bits),
		"proof of work is not worth the %d bits that it claims", w.Bits)
}

// Mine computes a proof of work with the given number of leading zero bits for this first entry of a log. That takes
// about 2^bits hashes.
func (in *Inception) Mine(ctx context.Context, bits int) (Work, error) {
	if bits < 1 || bits > maxWork {
		return Work{}, fmt.Errorf("proof of work: %w: %d bits, 1 to %d are allowed", ErrBadEntry, bits, maxWork)
	}
	challenge := in.challenge()
	for nonce := uint64(0); nonce <= maxSafeInteger; nonce++ {
		if workBits(challenge, nonce) >= bits {
			return Work{bits, nonce}, nil
		}
		if nonce%(1<<16) == 0 && ctx.Err() != nil {
			return Work{}, fmt.Errorf("proof of work: %w", ctx.Err())
		}
	}
	return Work{}, fmt.Errorf("proof of work: %w: there is none of %d bits", ErrTooLarge, bits)
}

func (in *Inception) workBits(nonce uint64) int { return workBits(in.challenge(), nonce) }

func (in *Inception) challenge() [32]byte { return sha256.Sum256(in.appendFields(nil)) }

// workBits returns the number of leading zero bits in SHA-256(challenge || nonce).
func workBits(challenge [32]byte, nonce uint64) int {
	var b [40]byte // appending to the challenge would allocate, which takes longer than the hash
	copy(b[:], challenge[:])
	binary.BigEndian.PutUint64(b[32:], nonce)
	sum := sha256.Sum256(b[:])
	n := 0
	for _, b := range sum {
		n += bits.LeadingZeros8(b)
		if b != 0 {
			break
		}
	}
	return n
}

// state returns the Merkle root of the author's key-value state for a log that contains only this first entry.
func (in *Inception) state() statemap.Hash {
	f := inceptionState(in)
	return f.tree.Root()
}

// subject returns the in-toto subject, which lists the keys' fingerprints.
func (in *Inception) subject() []byte { return in.keySet().subject("") }

func (in *Inception) appendFields(b []byte) []byte {
	b = append(b, `{"network":`...)
	b = appendString(b, in.Network)
	return in.keySet().appendFields(b)
}

func (in *Inception) predicate() []byte {
	b := in.appendFields(nil)
	if in.Work != (Work{}) {
		b = append(b, `,"work":{"bits":`...)
		b = fmt.Appendf(b, `%d,"nonce":%d}`, in.Work.Bits, in.Work.Nonce)
	}
	state := in.state()
	b = append(b, `,"state":`...)
	return append(appendBase64(b, state[:]), '}')
}

// inception parses the JSON predicate of a log's first entry. It also returns the Merkle root that the entry gives for
// the author's key-value state.
func (r *jsonReader) inception() (*Inception, statemap.Hash) {
	in := &Inception{}
	r.lit(`{"network":`)
	in.Network = r.str(maxNetwork)
	var k KeySet
	k.readFields(r)
	in.Keys, in.Threshold, in.Next, in.NextThreshold = k.Keys, k.Threshold, k.Next, k.NextThreshold
	if r.opt(`,"work":{"bits":`) {
		in.Work.Bits = int(r.num(maxWork))
		r.lit(`,"nonce":`)
		in.Work.Nonce = r.num(maxSafeInteger)
		r.lit("}")
		if in.Work == (Work{}) {
			r.fail("an empty proof of work must be left out")
		}
	}
	r.lit(`,"state":`)
	state := r.stateHash()
	r.lit("}")
	return in, state
}
