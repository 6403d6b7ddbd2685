package patch

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"github.com/dockchains/dockchain/internal/deflate"
)

const (
	// maxInnerStreams limits the memory for a tar's list of them.
	maxInnerStreams = 1 << 19
	// minInnerStream is the length from which a stream is worth its records, in bytes.
	minInnerStream = 32
	// Inflating inner streams costs a second copy of the tar. It is done if they make up 1/minInnerShare of the layer.
	minInnerShare = 500
)

// An innerStream is the place of a stream in a tar.
type innerStream struct {
	start, length int
	hash          uint64
}

// A streamFormat is a file format with a deflate stream in it. streamAt returns where that begins, if the mark at p is a
// real one.
type streamFormat struct {
	mark     string
	streamAt func(tar []byte, p int) (start int, ok bool)
}

var streamFormats = []streamFormat{
	{"PK\x03\x04", zipEntryAt}, // also jars and wheels
	{gzipMagic, gzipFileAt},
	{"\x78\x01", elfSectionAt}, // compressed debug sections
}

// zipEntryAt reads a local file header (PKWARE's APPNOTE, section 4.3.7).
func zipEntryAt(tar []byte, p int) (start int, ok bool) {
	const headerSize, deflated = 30, 8
	field := func(offset int) int { return int(binary.LittleEndian.Uint16(tar[p+offset:])) }
	if p+headerSize > len(tar) || field(8) != deflated {
		return 0, false
	}
	return p + headerSize + field(26) + field(28), true
}

// gzipFileAt reads the header of a gzip file that has no optional field but its name.
func gzipFileAt(tar []byte, p int) (start int, ok bool) {
	const blockSize, headerSize, hasName = 512, 10, 8
	if p%blockSize != 0 || p+blockSize > len(tar) {
		return 0, false
	}
	if tar[p+3] == hasName {
		return p + headerSize + bytes.IndexByte(tar[p+headerSize:p+blockSize], 0) + 1, true
	}
	return p + headerSize, tar[p+3] == 0
}

// elfSectionAt reads the zlib header after an Elf64_Chdr, as Go's linker writes them for debug sections.
func elfSectionAt(tar []byte, p int) (start int, ok bool) {
	const headerSize, zlib, alignment = 24, 1, 1
	field := func(offset int) uint64 { return binary.LittleEndian.Uint64(tar[p-headerSize+offset:]) }
	return p + 2, p >= headerSize && field(0) == zlib && field(16) == alignment
}

// likelyStreams returns where streams seem to begin in tar, in ascending order.
func (j *job) likelyStreams(tar []byte) (starts []int, _ error) {
	for from := 0; from < len(tar) && len(starts) < maxInnerStreams; from += chunkSize {
		for _, c := range streamFormats {
			chunk := tar[:min(from+chunkSize+len(c.mark)-1, len(tar))]
			for p := from; ; p++ {
				distance := bytes.Index(chunk[p:], []byte(c.mark))
				if distance < 0 {
					break
				}
				p += distance
				if start, ok := c.streamAt(tar, p); ok && start < len(tar) {
					starts = append(starts, start)
				}
			}
		}
		if err := j.checkpoint(); err != nil {
			return nil, err
		}
	}
	slices.Sort(starts)
	return starts, nil
}

// findStreams returns valid streams in tar that do not overlap. Their contents have at most limit bytes in all.
func (j *job) findStreams(tar []byte, limit int, seed maphash.Seed) (found []innerStream, _ error) {
	starts, err := j.likelyStreams(tar)
	if err != nil {
		return nil, err
	}
	var decoder deflate.Decoder
	done := 0 // also behind an invalid stream, so that no byte is decoded twice
	for _, start := range starts {
		if start < done {
			continue
		}
		size := 0
		length, err := decoder.Decode(tar[start:], func(b deflate.Batch) error {
			done = start + int(b.Start/8)
			size = sizeAfter(size, b.Tokens)
			if size < 0 || size > limit {
				return deflate.ErrInvalid
			}
			return j.checkpoint()
		})
		if err == nil && length >= minInnerStream && size > 0 {
			done, limit = start+length, limit-size
			found = append(found, innerStream{start, length, maphash.Bytes(seed, tar[start:done])})
		}
		if err := j.checkpoint(); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// sizeAfter adds the bytes of tokens to the size of a stream's content. It returns -1 if a hint cannot express one.
func sizeAfter(size int, tokens []deflate.Token) int {
	for _, t := range tokens {
		length, distance := t.Span()
		if length > 1 && (distance > min(size, deflate.MaxDistance) || deflate.Match(length, distance) != t) {
			return -1
		}
		size += length
	}
	return size
}

// without returns those of streams that others do not have.
func without(streams, others []innerStream) []innerStream {
	known := make(map[uint64]bool, len(others))
	for _, s := range others {
		known[s.hash] = true
	}
	return slices.DeleteFunc(slices.Clone(streams), func(s innerStream) bool { return known[s.hash] })
}

// encodeDistances returns the distance of each stream from the end of the last one, and the length of all.
func encodeDistances(streams []innerStream) (encoded []byte, length int) {
	end := 0
	for _, s := range streams {
		encoded = appendNumbers(encoded, s.start-end)
		end = s.start + s.length
		length += s.length
	}
	return encoded, length
}
