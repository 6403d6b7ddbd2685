package chunks

import (
	"encoding/binary"
	"errors"
	"io"
	"math"

	"github.com/cespare/xxhash/v2"
)

const (
	// minChunk is after how many bytes the rolling hash may end a chunk; where files begin and
	// end, shorter ones are.
	minChunk = 4 << 10
	// mask has the bits of the rolling hash that are 0 where a chunk ends: one place in 32 Ki.
	// They are the highest, which depend on the last 64 bytes.
	mask = uint64(1<<15-1) << 49
	// window is how many bytes the rolling hash depends on.
	window = 64
	// bufferSize is how much of a layer is in memory.
	bufferSize = 1 << 20
)

// gear has a number for each byte: those of SplitMix64, from 0 on.
var gear = func() (g [256]uint64) {
	state := uint64(0)
	for i := range g {
		state += 0x9e3779b97f4a7c15
		z := state
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		g[i] = z ^ z>>31
	}
	return g
}()

// Cut reads a layer to its end and gives its chunks. Memory does not depend on its size but by
// the list. Errors are those of r, and ErrTooMany.
func Cut(r io.Reader) (List, error) {
	var list List
	encoded := 1
	var length [binary.MaxVarintLen64]byte
	err := cut(r, make([]byte, bufferSize), func(b []byte) error {
		encoded += binary.PutUvarint(length[:], uint64(len(b))) + hashSize
		if encoded > MaxList {
			return ErrTooMany
		}
		list = append(list, Chunk{Hash: Sum(b), Len: uint32(len(b))})
		return nil
	})
	return list, err
}

// Sum is the hash of a chunk.
func Sum(b []byte) uint64 { return xxhash.Sum64(b) }

// cut calls each with the bytes of every chunk. buf has room for the longest and a block.
func cut(r io.Reader, buf []byte, each func([]byte) error) error {
	var files tarScanner
	from, to := 0, 0 // what is in buf
	at := int64(0)   // where in the layer from is
	ended := false
	for {
		if !ended && to-from < MaxChunk+tarBlock {
			to = copy(buf, buf[from:to])
			from = 0
			n, err := io.ReadFull(r, buf[to:])
			to += n
			ended = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
			if err != nil && !ended {
				return err
			}
		}
		if from == to {
			return nil
		}
		n := chunkEnd(buf[from:min(to, from+MaxChunk)], files.nextBoundary(at, buf[from:to]))
		if err := each(buf[from : from+n]); err != nil {
			return err
		}
		from += n
		at += int64(n)
	}
}

// chunkEnd is how long the chunk is that b begins with, where a file begins or ends after border
// bytes.
func chunkEnd(b []byte, border int64) int {
	if border < int64(len(b)) {
		b = b[:border]
	}
	if len(b) <= minChunk {
		return len(b)
	}
	h := uint64(0)
	for _, c := range b[minChunk-window : minChunk] {
		h = h<<1 + gear[c]
	}
	for i, c := range b[minChunk:] {
		if h&mask == 0 {
			return minChunk + i
		}
		h = h<<1 + gear[c]
	}
	return len(b)
}

// noBoundary is a border that is not near.
const noBoundary = math.MaxInt64
