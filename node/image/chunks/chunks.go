// Package chunks implements content-defined chunking of image layers, and finds a new layer's chunks in old layers.
// Callers open the layers and verify the assembled result by digest.
//
// A chunk ends at the start and at the padded end of every file of 4 KiB or more in the tar. In between, a rolling
// hash of the last 64 bytes sets the boundaries (the gear hash of FastCDC: Xia et al., USENIX ATC 2016), giving chunks
// of 4 to 128 KiB, about 32 KiB on average. Data that is not a valid tar is split by the hash alone. A change thus
// moves only nearby boundaries, and a file's timestamps are not in the same chunk as its content.
//
// # Lists
//
// An encoded list is the format byte 2, followed by each chunk's length as an unsigned varint (encoding/binary) and
// its big-endian XXH64:
//
//	02  80 20  4fdcca5ddb678139  80 80 02  0b8f97d6e4b71ad0  …
//
// Lists come from any peer with the layer and are untrusted. A wrong list causes wrong data to be copied, which piece
// verification detects.
package chunks

import (
	"encoding/binary"
	"errors"
	"fmt"
)

const (
	// MaxList is the maximum size in bytes of a layer's encoded list of chunks. It is enough for most layers of 4 GB.
	MaxList = 4 << 20
	// MaxChunk is the maximum length of a chunk, in bytes.
	MaxChunk = 128 << 10

	format   = 2
	hashSize = 8
)

var (
	// ErrBadList means that a chunk list is malformed or does not match the layer's size.
	ErrBadList = errors.New("invalid chunk list")
	// ErrTooMany means that a layer has so many chunks that their encoded list would exceed [MaxList] bytes.
	ErrTooMany = errors.New("the layer has too many chunks")
)

// A Chunk is the hash and length of a byte range of a layer.
type Chunk struct {
	Hash uint64 // XXH64 of the data
	Len  uint32 // length of the chunk in bytes, from 1 to MaxChunk
}

// A List has the chunks of a layer in order.
type List []Chunk

// Size returns the layer's size in bytes.
func (l List) Size() (n int64) {
	for _, c := range l {
		n += int64(c.Len)
	}
	return n
}

// Encode returns the list in the wire format described in the package comment.
func (l List) Encode() []byte {
	b := make([]byte, 1, 1+len(l)*(hashSize+3))
	b[0] = format
	for _, c := range l {
		b = c.append(b)
	}
	return b
}

func (c Chunk) append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(c.Len))
	return binary.BigEndian.AppendUint64(b, c.Hash)
}

// Decode parses a chunk list and checks that it covers size bytes. Errors wrap ErrBadList.
func Decode(b []byte, size int64) (List, error) {
	if len(b) == 0 || len(b) > MaxList || b[0] != format {
		return nil, fmt.Errorf("%w: %d bytes in an unknown format", ErrBadList, len(b))
	}
	b = b[1:]
	l := make(List, 0, len(b)/(hashSize+1))
	for len(b) > 0 {
		length, n := binary.Uvarint(b)
		if n <= 0 || length == 0 || length > MaxChunk || (n > 1 && b[n-1] == 0) || len(b) < n+hashSize {
			return nil, fmt.Errorf("%w: chunk %d is cut short, or of a wrong length", ErrBadList, len(l))
		}
		l = append(l, Chunk{Hash: binary.BigEndian.Uint64(b[n:]), Len: uint32(length)})
		b = b[n+hashSize:]
	}
	if got := l.Size(); got != size {
		return nil, fmt.Errorf("%w: it covers %d bytes, but the layer has %d", ErrBadList, got, size)
	}
	return l, nil
}
