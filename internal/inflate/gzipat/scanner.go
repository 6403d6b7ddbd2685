package gzipat

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/flate"

	"github.com/dockchains/dockchain/internal/inflate"
)

// windowsShare limits the stored windows to 1/windowsShare of the uncompressed size. Data that compresses badly gets
// fewer checkpoints, but is quick to skip.
const windowsShare = 20

// A Scanner decompresses a gzip file, verifies its checksums and records checkpoints.
type Scanner struct {
	Checkpoints Checkpoints
	Ends        []int64 // see Map
	WindowBytes int64   // bytes written to windows

	z   *inflate.Reader
	out int64 // uncompressed bytes returned
	err error

	// The start of the current block becomes a checkpoint if the block contains an aligned offset.
	boundary Checkpoint
	window   []byte

	windows io.Writer
	packer  *flate.Writer
}

// NewScanner returns a Scanner for r. It writes the deflate window of each checkpoint to windows.
func NewScanner(r io.Reader, windows io.Writer) (*Scanner, error) {
	z, err := inflate.NewReader(r)
	if err != nil {
		return nil, unsupported(err)
	}
	s := &Scanner{z: z, windows: windows}
	s.packer, _ = flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	z.OnBoundary = s.beginBlock
	return s, nil
}

func unsupported(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%w: %w", ErrUnsupported, err)
}

func (s *Scanner) beginBlock(b inflate.Boundary) {
	s.endBlock()
	s.boundary = Checkpoint{Out: b.Out, In: b.In, Bit: b.Bit}
	s.window = append(s.window[:0], b.Window...)
}

// endBlock must be called once all output of the current block has been read.
func (s *Scanner) endBlock() {
	aligned := (s.boundary.Out + alignment - 1) / alignment * alignment
	if aligned < s.out && s.WindowBytes <= aligned/windowsShare && s.err == nil {
		s.err = s.addCheckpoint()
	}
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
func (s *Scanner) Read(b []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	toAligned := int(alignment - s.out%alignment)
	n, err := s.z.Read(b[:min(len(b), toAligned)])
	s.out += int64(n)
	if n == toAligned {
		s.Ends = append(s.Ends, s.z.Consumed())
	}
	if err == io.EOF && !s.z.IsCutInHeader {
		s.endBlock()
	} else if err != nil {
		err = unsupported(err)
	}
	s.err = cmp.Or(s.err, err)
	return n, s.err
}
