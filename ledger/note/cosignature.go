package note

import (
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"

	"filippo.io/mldsa"
)

const timeSize = 8

// cosignatureMessage returns the bytes that a cosignature/v1 signs for text at the Unix time at.
func cosignatureMessage(text string, at int64) []byte {
	b := append([]byte(nil), "cosignature/v1\ntime "...)
	b = strconv.AppendInt(b, at, 10)
	b = append(b, '\n')
	return append(b, text...)
}

// Cosign returns a witness cosignature of the checkpoint text at the Unix time at, in the format cosignature/v1 or
// subtree/v1, depending on k. sign must use k's private key. The cosignature asserts that this is the largest tree of
// the log that the witness has seen, and is consistent with all earlier ones.
func Cosign(k Key, text string, at int64, sign func(msg []byte) []byte) (Sig, error) {
	if !IsName(k.Name) || at < 0 {
		return Sig{}, fmt.Errorf("cosigning: %w: want a name, and a time after 1970", ErrBadKey)
	}
	var msg []byte
	switch k.Alg {
	case CosignatureV1:
		msg = cosignatureMessage(text, at)
	case MLDSA44:
		var ok bool
		if msg, ok = subtreeMessage(k.Name, text, at); !ok {
			return Sig{}, fmt.Errorf("cosigning: %w: the text is not a checkpoint that this key can sign", ErrMalformed)
		}
	default:
		return Sig{}, fmt.Errorf("cosigning: %w: want a key of type 0x04 or 0x06", ErrBadKey)
	}
	raw := binary.BigEndian.AppendUint64(make([]byte, 0, timeSize+mldsa.MLDSA44SignatureSize), uint64(at))
	return Sig{Name: k.Name, ID: k.ID(), Raw: append(raw, sign(msg)...)}, nil
}

// Time returns the Unix time in seconds of a cosignature, or false if s is not a cosignature.
func Time(s Sig) (int64, bool) {
	if len(s.Raw) != timeSize+ed25519.SignatureSize && len(s.Raw) != timeSize+mldsa.MLDSA44SignatureSize {
		return 0, false
	}
	at := binary.BigEndian.Uint64(s.Raw)
	return int64(at), at <= math.MaxInt64
}
