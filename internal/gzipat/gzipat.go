// Package gzipat provides random access to the uncompressed content of a gzip file. A [Scanner] decompresses the file
// once and records checkpoints where decompression can resume: deflate block boundaries, each with the preceding 32 KiB
// window (RFC 1951, RFC 1952).
package gzipat

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"sort"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// checkpointSpacing is the minimum distance between checkpoints, in uncompressed bytes.
const checkpointSpacing = 1 << 20

// ErrUnsupported means that a file is not gzip, is corrupt, or has several concatenated gzip streams.
var ErrUnsupported = errors.New("not one gzip stream")

// Checkpoint is a position where decompression can resume.
type Checkpoint struct {
	Out    int64 `json:"out"` // offset in the uncompressed data
	In     int64 `json:"in"`  // offset in the gzip file
	Bit    uint8 `json:"bit"` // bit offset within the byte at In
	Window int64 `json:"window"`
	Length int   `json:"length"` // bytes of preceding data needed to resume; at offset Window in Reader.Windows
}

// IsGzip reports whether f starts with the gzip magic number.
func IsGzip(f io.ReaderAt) bool {
	var head [3]byte
	_, err := f.ReadAt(head[:], 0)
	return err == nil && head == [3]byte{0x1f, 0x8b, 8}
}

// A Scanner decompresses a gzip file and records checkpoints. It does not verify checksums.
type Scanner struct {
	Checkpoints []Checkpoint

	file     *io.LimitedReader
	buffered *bufio.Reader
	z        io.Reader
	windows  io.Writer
	writeErr error

	size       int64
	begin, end int64 // offsets of the deflate stream in the file
	drift      int64 // error in the offsets that the flate package reports
}

// NewScanner returns a Scanner for the size bytes of r. It writes the deflate window of each checkpoint to windows.
func NewScanner(r io.Reader, size int64, windows io.Writer) (*Scanner, error) {
	s := &Scanner{file: &io.LimitedReader{R: r, N: size}, windows: windows, size: size}
	s.buffered = bufio.NewReaderSize(s.file, 256<<10)
	if _, err := gzip.NewReader(s.buffered); err != nil { // consumes only the header
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	s.begin = s.consumed()
	s.Checkpoints = []Checkpoint{{In: s.begin}}
	s.z = flate.NewReaderOpts(s.buffered, flate.WithEobCallback(s.onBlockEnd))
	return s, nil
}

func (s *Scanner) consumed() int64 { return s.size - s.file.N - int64(s.buffered.Buffered()) }

func (s *Scanner) onBlockEnd(c flate.InflateCheckpoint) {
	// At a stored block, the flate package counts its read-ahead bytes twice. It has no read-ahead at the end of that
	// block, so the error can be measured there.
	begun := int64(min(c.BitOffset, 1))
	s.drift = max(s.drift, s.begin+c.CompressedOffset+begun-s.consumed())
	switch last, in := s.Checkpoints[len(s.Checkpoints)-1], s.begin+c.CompressedOffset-s.drift; {
	case c.Final:
		s.end = in + begun
	case c.UncompressedOffset-last.Out >= checkpointSpacing && s.writeErr == nil:
		window := last.Window + int64(last.Length)
		s.Checkpoints = append(s.Checkpoints, Checkpoint{c.UncompressedOffset, in, c.BitOffset, window, len(c.Window)})
		_, s.writeErr = s.windows.Write(c.Window)
	}
}

// Read reads uncompressed bytes. It returns io.EOF only after it has read the whole file.
func (s *Scanner) Read(b []byte) (int, error) {
	const trailer = 8 // bytes
	n, err := s.z.Read(b)
	_, damaged := errors.AsType[flate.CorruptInputError](err)
	switch {
	case s.writeErr != nil:
		return n, s.writeErr
	case damaged, errors.Is(err, io.ErrUnexpectedEOF), err == io.EOF && s.end+trailer != s.size:
		return n, ErrUnsupported
	case err == io.EOF:
		if _, err := io.CopyN(io.Discard, s.file, s.file.N); err != nil {
			return n, fmt.Errorf("reading the gzip trailer: %w", err)
		}
	}
	return n, err
}

// Reader reads the uncompressed content of a gzip file at any offset. It continues from the previous read if that is
// faster than resuming at a checkpoint. It is not safe for concurrent use.
type Reader struct {
	File, Windows io.ReaderAt
	Checkpoints   []Checkpoint

	z   io.Reader
	out int64 // the decompressor's current offset in the uncompressed data
}

// ReadAt implements io.ReaderAt.
func (r *Reader) ReadAt(b []byte, off int64) (n int, err error) {
	i := sort.Search(len(r.Checkpoints), func(i int) bool { return r.Checkpoints[i].Out > off })
	if i == 0 {
		return 0, ErrUnsupported
	}
	if p := r.Checkpoints[i-1]; r.z == nil || r.out > off || r.out < p.Out {
		err = r.resume(p)
	}
	if err == nil {
		_, err = io.CopyN(io.Discard, r.z, off-r.out)
	}
	if err == nil {
		n, err = io.ReadFull(r.z, b)
	}
	if r.out = off + int64(n); err != nil {
		r.z = nil
	}
	return n, err
}

func (r *Reader) resume(p Checkpoint) error {
	if p.Length < 0 || p.Length > 32<<10 || p.In < 0 || p.Bit > 7 {
		return ErrUnsupported
	}
	window := make([]byte, p.Length)
	if _, err := r.Windows.ReadAt(window, p.Window); err != nil && p.Length > 0 {
		return err
	}
	r.z, r.out = flate.NewReaderOpts(bufio.NewReaderSize(io.NewSectionReader(r.File, p.In, math.MaxInt64-p.In), 64<<10),
		flate.WithResumeFrom(flate.InflateCheckpoint{UncompressedOffset: p.Out, BitOffset: p.Bit, Window: window})), p.Out
	return nil
}
