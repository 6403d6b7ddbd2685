// Package inflate decompresses gzip files (RFC 1952) and their deflate streams (RFC 1951) quickly. It is for layers and
// archives. A Reader allocates about 200 KiB, so small inputs are better left to the standard library.
//
// A gzip file has one or more members, each with a header, a deflate stream and a trailer. A stream is a series of
// blocks. A compressed block is a series of tokens: a literal byte, or a match that repeats up to 258 bytes from the
// window, which is the last 32 KiB of the member's output.
//
// Authors sign indexes of their layers, so all versions of dockchain must accept the same files. This package accepts
// what github.com/klauspost/compress/gzip does, and returns the same errors. There is one exception, which no compressor
// produces and which zlib and the standard library refuse too: if a block uses a Huffman code that it has declared
// empty, that package decodes it with the code of an earlier block.
//
// The speed comes from [Reader.decodeFast], and from buffers that are arrays in one struct. Their indexes are masked, so
// the compiler needs no bounds checks. A mask would hide a wrong index, so every distance is compared with the start of
// the window first.
package inflate

import (
	"compress/flate"
	"hash/crc32"
	"io"
)

// WindowSize is the greatest distance of a match, in bytes.
const WindowSize = 32 << 10

const (
	// The sizes of the buffers are powers of two. Wide loads and stores may reach into the padding behind them.
	inSize, outSize, padding = 64 << 10, 128 << 10, 32
	// outLimit is the offset at which decoding pauses, so that the last tokens still fit.
	outLimit = outSize - 512
	// maxEmptyReads is how often the source may return neither bytes nor an error, as in package bufio.
	maxEmptyReads = 100
)

// A Boundary is the start of a block. Decompression can resume there.
type Boundary struct {
	Out    int64  // offset in the output
	In     int64  // offset in the input
	Bit    uint8  // the number of bits of the byte at In that precede the boundary
	Window []byte // the output before it that later matches may use
}

// A Reader decompresses a gzip file. It reads ahead in its source, but never waits for that while it has output to
// return.
type Reader struct {
	literals  [literalTableSize]entry
	distances [distanceTableSize]entry
	in        [inSize + padding]byte
	out       [outSize + padding]byte
	state
}

// state is the part of a Reader that a reset clears.
type state struct {
	// OnBoundary, if set before the first Read, is called at each boundary. The window is valid only during the call.
	OnBoundary func(Boundary)
	// IsCutInHeader means that the file ended inside the name or comment of a further member. Read reports that as io.EOF.
	IsCutInHeader bool

	source    io.Reader
	sourceErr error // is reported once in has been used up
	inBase    int64 // offset of in[0] in the input
	inBit     uint  // the next bit of in to decode
	inEnd     uint  // in bytes

	outBase     int64 // offset of out[0] in the output
	windowStart uint  // out has nothing of this member before that offset
	outRead     uint  // the next byte that Read returns
	outEnd      uint

	next func(z *Reader, limit uint) error // the next step; it stops once outEnd has reached limit
	err  error

	// These describe the current member and block.
	crc, size      uint32
	isResumed      bool // its start was not read, so its trailer cannot be checked
	isLastBlock    bool
	storedLeft     uint // bytes left in an uncompressed block
	hasFixedTables bool
}

// NewReader reads the first header of the gzip file r. It returns io.EOF if r is empty.
func NewReader(r io.Reader) (*Reader, error) {
	z := new(Reader)
	z.source = r
	if err := z.readHeader(0); err != nil {
		return nil, err
	}
	return z, nil
}

// Resume makes z, which may be new, decompress from the boundary at on. rest is the file from at.In on. The checksums of
// later members are verified, but not that of the first.
func (z *Reader) Resume(at Boundary, rest io.Reader) {
	n := uint(copy(z.out[:], at.Window[max(0, len(at.Window)-WindowSize):]))
	z.state = state{
		source:    rest,
		inBase:    at.In,
		inBit:     uint(at.Bit & 7),
		outBase:   at.Out - int64(n),
		outRead:   n,
		outEnd:    n,
		next:      (*Reader).readBlockHeader,
		isResumed: true,
	}
}

// Read implements io.Reader. It decodes only a few tokens more than p needs.
func (z *Reader) Read(p []byte) (int, error) {
	for z.outRead == z.outEnd && len(p) > 0 {
		if z.err != nil {
			return 0, z.err
		}
		if z.outEnd >= outLimit {
			z.slideWindow()
		}
		z.err = z.next(z, min(z.outEnd+uint(len(p)), outLimit))
		z.crc = crc32.Update(z.crc, crc32.IEEETable, z.out[z.outRead:z.outEnd])
		z.size += uint32(z.outEnd - z.outRead)
	}
	n := copy(p, z.out[z.outRead:z.outEnd])
	z.outRead += uint(n)
	return n, nil
}

// Close does nothing. It does not close the source.
func (z *Reader) Close() error { return nil }

// Consumed returns how much of the file yields all output that Read has returned so far, in bytes.
func (z *Reader) Consumed() int64 { return z.inBase + int64(z.inBit+7)/8 }

// slideWindow moves the last 32 KiB of the output to the front of the buffer. Read has returned all of it.
func (z *Reader) slideWindow() {
	dropped := z.outEnd - WindowSize
	copy(z.out[:], z.out[dropped:z.outEnd])
	z.outBase += int64(dropped)
	z.windowStart = max(z.windowStart, dropped) - dropped
	z.outRead, z.outEnd = WindowSize, WindowSize
}

func (z *Reader) reportBoundary() {
	if z.OnBoundary == nil {
		return
	}
	from := max(z.windowStart+WindowSize, z.outEnd) - WindowSize
	z.OnBoundary(Boundary{
		Out:    z.outBase + int64(z.outEnd),
		In:     z.inBase + int64(z.inBit/8),
		Bit:    uint8(z.inBit % 8),
		Window: z.out[from:z.outEnd],
	})
}

func (z *Reader) corrupt() error { return flate.CorruptInputError(z.Consumed()) }
