package note

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"filippo.io/mldsa"

	verify25519 "github.com/dockchains/dockchain/ledger/ed25519"
)

// Alg is the signature type of a key.
type Alg byte

// The signature types that this package verifies.
const (
	Ed25519       Alg = 0x01 // log signature
	CosignatureV1 Alg = 0x04 // timestamped witness cosignature
	MLDSA44       Alg = 0x06 // post-quantum witness cosignature
)

const maxKeyLine = 4096 // maximum length of an encoded verifier key, in bytes

// Key is a C2SP verifier key: a public key and the name under which it signs.
type Key struct {
	Name   string
	Alg    Alg
	Public [ed25519.PublicKeySize]byte // the Ed25519 public key; set for the types Ed25519 and CosignatureV1
	MLDSA  string                      // set for MLDSA44: the public key in FIPS 204 encoding
}

// public returns the raw public key bytes.
func (k Key) public() []byte {
	if k.Alg == MLDSA44 {
		return []byte(k.MLDSA)
	}
	return k.Public[:]
}

// SameKey reports whether k and o have the same public key, regardless of name. Callers use it to avoid counting a key
// twice.
func (k Key) SameKey(o Key) bool {
	return (k.Alg == MLDSA44) == (o.Alg == MLDSA44) && bytes.Equal(k.public(), o.public())
}

// KeyID returns the key ID that the specification recommends: the first four bytes of SHA-256(name || 0x0A || type ||
// key).
func KeyID(name string, alg Alg, public []byte) uint32 {
	sum := sha256.Sum256(slices.Concat([]byte(name+"\n"), []byte{byte(alg)}, public))
	return binary.BigEndian.Uint32(sum[:])
}

// ID is the key's id in signature lines.
func (k Key) ID() uint32 { return KeyID(k.Name, k.Alg, k.public()) }

// String returns k in the C2SP verifier key format: name+id+base64(type || key).
func (k Key) String() string {
	return fmt.Sprintf("%s+%08x+%s", k.Name, k.ID(), strictBase64.EncodeToString(append([]byte{byte(k.Alg)}, k.public()...)))
}

// ParseKey parses a verifier key in exactly the form that String returns. It returns ErrUnsupported for a well-formed
// key of an unknown type.
func ParseKey(s string) (Key, error) {
	name, rest, _ := strings.Cut(s, "+")
	id, b64, ok := strings.Cut(rest, "+")
	if !ok || len(s) > maxKeyLine || !IsName(name) || strings.ContainsAny(b64, "\r\n") {
		return Key{}, fmt.Errorf("%w: want name+id+key", ErrBadKey)
	}
	raw, err := strictBase64.DecodeString(b64)
	if err != nil || len(raw) < 2 {
		return Key{}, fmt.Errorf("%w: the key is not base64 of a type and a key", ErrBadKey)
	}
	want, err := hex.DecodeString(id)
	if err != nil || len(want) != 4 || strings.ToLower(id) != id {
		return Key{}, fmt.Errorf("%w: the id is not 8 lower-case hex digits", ErrBadKey)
	}
	k := Key{Name: name, Alg: Alg(raw[0])}
	if err := k.setPublic(raw[1:]); err != nil {
		return Key{}, err
	}
	if k.ID() != binary.BigEndian.Uint32(want) {
		return Key{}, fmt.Errorf("%w: the id is not that of the name and key", ErrBadKey)
	}
	return k, nil
}

// setPublic validates raw as a public key of type k.Alg and stores it in k.
func (k *Key) setPublic(raw []byte) error {
	switch k.Alg {
	case Ed25519, CosignatureV1:
		if len(raw) != len(k.Public) {
			return fmt.Errorf("%w: the key has %d bytes, Ed25519 has %d", ErrBadKey, len(raw), len(k.Public))
		}
		copy(k.Public[:], raw)
	case MLDSA44:
		if _, err := mldsa.NewPublicKey(mldsa.MLDSA44(), raw); err != nil || len(k.Name) > maxSubtreeName {
			return fmt.Errorf("%w: want the %d bytes of an ML-DSA-44 key, and a name of at most %d", ErrBadKey, mldsa.MLDSA44PublicKeySize, maxSubtreeName)
		}
		k.MLDSA = string(raw)
	default:
		return fmt.Errorf("%w: type 0x%02x", ErrUnsupported, byte(k.Alg))
	}
	return nil
}

// Made reports whether s carries k's name and key ID. It does not verify the signature.
func (k Key) Made(s Sig) bool { return s.Name == k.Name && s.ID == k.ID() }

// Verify reports whether the key signed the text.
func (k Key) Verify(text string, s Sig) bool {
	if !k.Made(s) {
		return false
	}
	switch k.Alg {
	case Ed25519:
		return k.verify([]byte(text), s.Raw)
	case CosignatureV1:
		at, ok := Time(s)
		return ok && k.verify(cosignatureMessage(text, at), s.Raw[timeSize:])
	case MLDSA44:
		at, ok := Time(s)
		return ok && k.verifySubtree(text, at, s.Raw[timeSize:])
	default:
		return false
	}
}

func (k Key) verify(msg, sig []byte) bool {
	return verify25519.Verify(k.Public[:], msg, sig)
}

// Find returns the note's first signature by k, or ok == false if there is none. It returns ErrBadSignature if any
// signature with k's name and ID is invalid, because the note was then altered.
func (n Note) Find(k Key) (s Sig, ok bool, err error) {
	for _, candidate := range n.Sigs {
		if !k.Made(candidate) {
			continue
		}
		if !k.Verify(n.Text, candidate) {
			return Sig{}, false, fmt.Errorf("%w: that of %s", ErrBadSignature, k.Name)
		}
		if !ok {
			s, ok = candidate, true
		}
	}
	return s, ok, nil
}
