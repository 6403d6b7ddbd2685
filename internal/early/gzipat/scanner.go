package gzipat

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// windowsShare limits the stored windows to 1/windowsShare of the uncompressed size. Data that compresses badly gets
// fewer checkpoints, but is quick to skip.
const windowsShare = 20

// A Scanner decompresses a gzip file, verifies its checksums and records checkpoints.
type Scanner struct {
	Checkpoints Checkpoints
	Ends        []int64 // see Map
	Streams     int     // number of gzip streams so far
	WindowBytes int64   // bytes written to windows

	file     *io.LimitedReader
	buffered *bufio.Reader
	header   gzip.Reader
	z        io.Reader
	out      int64 // uncompressed bytes returned
	err      error

	// These describe the current stream.
	start Checkpoint
	drift int64 // error in the offsets that the flate package reports
	crc   uint32

	// The latest block boundary becomes a checkpoint if the next block contains an aligned offset.
	boundary Checkpoint
	window   []byte

	windows io.Writer
	packer  *flate.Writer
}

// NewScanner returns a Scanner for r. It writes the deflate window of each checkpoint to windows.
func NewScanner(r io.Reader, windows io.Writer) (*Scanner, error) {
	s := &Scanner{file: &io.LimitedReader{R: r, N: math.MaxInt64}, windows: windows}
	s.buffered = bufio.NewReaderSize(s.file, 256<<10)
	s.packer, _ = flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return s, s.beginStream()
}

func (s *Scanner) consumed() int64 { return math.MaxInt64 - s.file.N - int64(s.buffered.Buffered()) }

func (s *Scanner) beginStream() error {
	if err := s.header.Reset(s.buffered); err != nil { // consumes only the header
		return unsupported(err)
	}
	s.Streams++
	s.start, s.drift, s.crc = Checkpoint{Out: s.out, In: s.consumed()}, 0, 0
	s.boundary, s.window = s.start, s.window[:0]
	s.z = flate.NewReaderOpts(s.buffered, flate.WithEobCallback(s.onBlockEnd))
	return nil
}

// endStream checks the trailer, and begins the next stream or returns io.EOF.
func (s *Scanner) endStream() error {
	var trailer struct{ CRC, Size uint32 }
	if err := binary.Read(s.buffered, binary.LittleEndian, &trailer); err != nil {
		return unsupported(err)
	}
	if trailer.CRC != s.crc || trailer.Size != uint32(s.out-s.start.Out) {
		return unsupported(gzip.ErrChecksum)
	}
	if _, err := s.buffered.Peek(1); err != nil {
		return err
	}
	return s.beginStream()
}

func unsupported(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%w: %w", ErrUnsupported, err)
}

func (s *Scanner) onBlockEnd(c flate.InflateCheckpoint) {
	in, out := s.start.In+c.CompressedOffset, s.start.Out+c.UncompressedOffset
	// At a stored block, the flate package counts its read-ahead bytes twice. It has no read-ahead at the end of that
	// block, so the error can be measured there.
	s.drift = max(s.drift, in+int64(min(c.BitOffset, 1))-s.consumed())
	aligned := (s.boundary.Out + alignment - 1) / alignment * alignment
	if aligned < out && s.WindowBytes <= aligned/windowsShare && s.err == nil {
		s.err = s.addCheckpoint()
	}
	s.boundary, s.window = Checkpoint{Out: out, In: in - s.drift, Bit: c.BitOffset}, append(s.window[:0], c.Window...)
}

func (s *Scanner) addCheckpoint() error {
	var packed bytes.Buffer
	if len(s.window) > 0 {
		s.packer.Reset(&packed)
		_, _ = s.packer.Write(s.window) // into memory
		_ = s.packer.Close()
	}
	p := s.boundary
	p.Window, p.Length, p.Packed = s.WindowBytes, len(s.window), int64(packed.Len())
	s.Checkpoints, s.WindowBytes = append(s.Checkpoints, p), s.WindowBytes+p.Packed
	_, err := packed.WriteTo(s.windows)
	return err
}

// Read reads uncompressed bytes. It returns io.EOF only after it has read the whole file.
func (s *Scanner) Read(b []byte) (n int, err error) {
	for n == 0 && len(b) > 0 && s.err == nil {
		n, err = s.z.Read(b)
		s.out, s.crc = s.out+int64(n), crc32.Update(s.crc, crc32.IEEETable, b[:n])
		for int64(len(s.Ends)) < s.out/alignment {
			s.Ends = append(s.Ends, s.consumed())
		}
		if err == io.EOF {
			err = s.endStream()
		} else if err != nil {
			err = unsupported(err)
		}
		s.err = cmp.Or(s.err, err)
	}
	return n, s.err
}
