package lanes

import (
	"encoding"
	"encoding/binary"
	"hash"
)

// stateOffset is the offset of the intermediate state (H(i) in FIPS 180-4, section 6) in a marshalled SHA-1, SHA-256
// or SHA-512 hash. The standard library's format, which it promises to keep reading, is: 4 magic bytes, the state, the
// partial block and a 64-bit length.
const stateOffset = 4

// StateOf returns the intermediate state of h, which must be at a block boundary.
func StateOf(h hash.Hash) []byte { return marshalled(h)[stateOffset : stateOffset+h.Size()] }

func marshalled(h hash.Hash) []byte {
	b, err := h.(encoding.BinaryMarshaler).MarshalBinary()
	if err != nil {
		panic(err) // the standard hashes never fail to marshal
	}
	return b
}

// Resume sets h to the intermediate state reached after n bytes. n must be a multiple of the block size.
func Resume(h hash.Hash, state []byte, n int64) {
	b := marshalled(h)
	copy(b[stateOffset:], state)
	binary.BigEndian.PutUint64(b[len(b)-8:], uint64(n))
	if err := h.(encoding.BinaryUnmarshaler).UnmarshalBinary(b); err != nil {
		panic(err) // unreachable: b came from MarshalBinary
	}
}
