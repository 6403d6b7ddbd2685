package chunks

import (
	"encoding/binary"
	"errors"
	"io"
	"math"

	"github.com/cespare/xxhash/v2"
)

const (
	// minChunk is the length in bytes of the shortest chunk that the rolling hash produces. The start or end of a file
	// in the layer's tar can produce a shorter one.
	minChunk = 4 << 10
	// mask selects the rolling hash bits that must be 0 at a chunk boundary, which happens once in 32 KiB on average.
	// It uses the top bits, which depend on the last 64 bytes.
	mask = uint64(1<<15-1) << 49
	// window is how many bytes the rolling hash depends on.
	window = 64
	// bufferSize is the size of Cut's read buffer.
	bufferSize = 1 << 20
)

// gear is the gear hash table: the first 256 outputs of SplitMix64 with seed 0.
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

// Cut reads a layer to EOF and returns its chunks. Apart from the list, it uses constant memory. It returns r's errors
// or ErrTooMany.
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

// Sum returns the XXH64 hash that identifies the chunk with the content b.
func Sum(b []byte) uint64 { return xxhash.Sum64(b) }

// cut calls each with the data of every chunk. buf must hold at least MaxChunk+tarBlock bytes.
func cut(r io.Reader, buf []byte, each func([]byte) error) error {
	var files tarScanner
	from, to := 0, 0 // buf[from:to] is unprocessed
	at := int64(0)   // layer offset of buf[from]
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

// chunkEnd returns the length of the first chunk of b, a part of a layer. border is the offset in b at which the next
// large file of the layer's tar starts or ends; the chunk never extends past it.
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

// noBoundary is the distance returned when no large file in the layer's tar starts or ends within the next chunk.
const noBoundary = math.MaxInt64
