// Package gzipat provides random access to the uncompressed content of a gzip file. [Scan] decompresses the file once
// and records checkpoints where decompression can resume: deflate block boundaries, each with the preceding 32 KiB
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
const checkpointSpacing = 4 << 20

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

// Scan decompresses the size bytes of f into out and returns checkpoints. It writes the deflate window of each
// checkpoint to windows. It does not verify checksums.
func Scan(f io.ReaderAt, size int64, out, windows io.Writer) (checkpoints []Checkpoint, err error) {
	at := io.NewSectionReader(f, 0, size)
	r := bufio.NewReaderSize(at, 64<<10)
	if _, err := gzip.NewReader(r); err != nil { // consumes only the header
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	consumed := func() int64 {
		read, _ := at.Seek(0, io.SeekCurrent) // cannot fail
		return read - int64(r.Buffered())
	}
	begin, end, drift := consumed(), int64(-1), int64(0)
	checkpoints = []Checkpoint{{In: begin}}
	var writeErr error
	z := flate.NewReaderOpts(r, flate.WithEobCallback(func(c flate.InflateCheckpoint) {
		// At a stored block, the flate package counts its read-ahead bytes twice. It has no read-ahead at the end of
		// that block, so the error can be measured there.
		begun := int64(min(c.BitOffset, 1))
		drift = max(drift, begin+c.CompressedOffset+begun-consumed())
		switch last, in := checkpoints[len(checkpoints)-1], begin+c.CompressedOffset-drift; {
		case c.Final:
			end = in + begun
		case c.UncompressedOffset-last.Out >= checkpointSpacing && writeErr == nil:
			checkpoints = append(checkpoints, Checkpoint{c.UncompressedOffset, in, c.BitOffset, last.Window + int64(last.Length), len(c.Window)})
			_, writeErr = windows.Write(c.Window)
		}
	}))
	const trailer = 8 // bytes
	_, err = io.Copy(out, z)
	if _, damaged := errors.AsType[flate.CorruptInputError](err); damaged || errors.Is(err, io.ErrUnexpectedEOF) || err == nil && end+trailer != size {
		return nil, ErrUnsupported
	}
	return checkpoints, errors.Join(err, writeErr)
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
