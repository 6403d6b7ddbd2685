package lanes

import (
	"encoding"
	"encoding/binary"
	"hash"
)

// The state of SHA-1, SHA-256 and SHA-512 is what they made of the bytes so far, at the end
// of a block: H(i) of FIPS 180-4, section 6. The standard library marshals such a hash as
// four bytes that name it, the state, the block that was begun, and the number of bytes
// as 64 bits, and promises to read that for ever.
const stateOffset = 4

// StateOf is the state of a hash between two blocks.
func StateOf(h hash.Hash) []byte { return marshalled(h)[stateOffset : stateOffset+h.Size()] }

func marshalled(h hash.Hash) []byte {
	b, err := h.(encoding.BinaryMarshaler).MarshalBinary()
	if err != nil {
		panic(err) // none of them fails
	}
	return b
}

// Resume brings a hash to a state that it came to by n bytes, whole blocks.
func Resume(h hash.Hash, state []byte, n int64) {
	b := marshalled(h)
	copy(b[stateOffset:], state)
	binary.BigEndian.PutUint64(b[len(b)-8:], uint64(n))
	if err := h.(encoding.BinaryUnmarshaler).UnmarshalBinary(b); err != nil {
		panic(err) // it has the form that it was marshalled in
	}
}
