// Package gzipat reads what a gzip file unpacks to from any place on. [Scan] unpacks it once, and notes the places where
// unpacking can resume: the ends of deflate's blocks, each with the 32 KiB before it (RFC 1951, RFC 1952).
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

// checkpointSpacing is the least distance of two places, in unpacked bytes.
const checkpointSpacing = 4 << 20

// ErrUnsupported says that a file is no gzip file, a damaged one, or several in a row.
var ErrUnsupported = errors.New("not one gzip stream")

// Checkpoint is where unpacking can resume.
type Checkpoint struct {
	Out    int64 `json:"out"` // in the unpacked bytes
	In     int64 `json:"in"`  // in the file
	Bit    uint8 `json:"bit"` // of the byte there
	Window int64 `json:"window"`
	Length int   `json:"length"` // of the bytes before, which begin at Window of the windows
}

// IsGzip reports whether a file begins as gzip files do.
func IsGzip(f io.ReaderAt) bool {
	var head [3]byte
	_, err := f.ReadAt(head[:], 0)
	return err == nil && head == [3]byte{0x1f, 0x8b, 8}
}

// Scan unpacks a file of size bytes into out, and writes the windows of its places. It does not compare checksums.
func Scan(f io.ReaderAt, size int64, out, windows io.Writer) (places []Checkpoint, err error) {
	at := io.NewSectionReader(f, 0, size)
	r := bufio.NewReaderSize(at, 64<<10)
	if _, err := gzip.NewReader(r); err != nil { // it reads the header, and no more
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	consumed := func() int64 {
		read, _ := at.Seek(0, io.SeekCurrent) // it never fails
		return read - int64(r.Buffered())
	}
	begin, end, drift := consumed(), int64(-1), int64(0)
	places = []Checkpoint{{In: begin}}
	var kept error
	z := flate.NewReaderOpts(r, flate.WithEobCallback(func(c flate.InflateCheckpoint) {
		// At a stored block the library counts bytes twice that it had read ahead. At its end it is ahead by none.
		begun := int64(min(c.BitOffset, 1))
		drift = max(drift, begin+c.CompressedOffset+begun-consumed())
		switch last, in := places[len(places)-1], begin+c.CompressedOffset-drift; {
		case c.Final:
			end = in + begun
		case c.UncompressedOffset-last.Out >= checkpointSpacing && kept == nil:
			places = append(places, Checkpoint{c.UncompressedOffset, in, c.BitOffset, last.Window + int64(last.Length), len(c.Window)})
			_, kept = windows.Write(c.Window)
		}
	}))
	const trailer = 8 // bytes
	_, err = io.Copy(out, z)
	if _, damaged := errors.AsType[flate.CorruptInputError](err); damaged || errors.Is(err, io.ErrUnexpectedEOF) || err == nil && end+trailer != size {
		return nil, ErrUnsupported
	}
	return places, errors.Join(err, kept)
}

// Reader reads the unpacked bytes. It goes on from its last read where that is quicker. One goroutine uses it.
type Reader struct {
	File, Windows io.ReaderAt
	Checkpoints   []Checkpoint

	z   io.Reader
	out int64 // where z is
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
