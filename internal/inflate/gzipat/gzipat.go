// Package gzipat provides random access to the uncompressed content of a gzip file, which may consist of several
// streams. A [Scanner] decompresses the file once and records checkpoints where decompression can resume: deflate block
// boundaries, each with the preceding 32 KiB window (RFC 1951, RFC 1952).
package gzipat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"math"

	"github.com/klauspost/compress/flate"

	"github.com/dockchains/dockchain/internal/inflate"
)

const (
	// alignment is the distance between the uncompressed offsets at which reads are cheapest. Pieces start there.
	alignment = 256 << 10
	// WindowSize is the most data before a checkpoint that decompression needs, in bytes.
	WindowSize = inflate.WindowSize
)

// ErrUnsupported means that a file is not gzip, or is corrupt.
var ErrUnsupported = errors.New("not a valid gzip file")

// Checkpoint is a position where decompression can resume.
type Checkpoint struct {
	Out    int64 `json:"out"` // offset in the uncompressed data
	In     int64 `json:"in"`  // offset in the gzip file
	Bit    uint8 `json:"bit"` // bit offset within the byte at In
	Window int64 `json:"window"`
	Length int   `json:"length"` // bytes of preceding data needed to resume; at offset Window in Reader.Windows
	Packed int64 `json:"packed"` // their size as a deflate stream; 0 if they are not compressed
}

// Checkpoints are sorted by offset.
type Checkpoints []Checkpoint

type wrappedCheckpoints struct {
	List []Checkpoint `json:"list"`
}

// MarshalJSON writes an object.
func (c Checkpoints) MarshalJSON() ([]byte, error) { return json.Marshal(wrappedCheckpoints{c}) }

// UnmarshalJSON also accepts the array that earlier versions stored.
func (c *Checkpoints) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("[")) {
		return json.Unmarshal(b, (*[]Checkpoint)(c))
	}
	var wrapped wrappedCheckpoints
	err := json.Unmarshal(b, &wrapped)
	*c = wrapped.List
	return err
}

// Reader reads the uncompressed content of a gzip file at any offset. It continues from the previous read if that is
// faster than resuming at a checkpoint. It is not safe for concurrent use.
type Reader struct {
	File, Windows io.ReaderAt
	Checkpoints   Checkpoints

	z   *inflate.Reader
	out int64 // the decompressor's current offset in the uncompressed data; -1 after an error
}

// ReadAt implements io.ReaderAt.
func (r *Reader) ReadAt(b []byte, off int64) (n int, err error) {
	i := r.Checkpoints.Before(off)
	if i < 0 {
		return 0, ErrUnsupported
	}
	if p := r.Checkpoints[i]; r.z == nil || r.out > off || r.out < p.Out {
		err = r.resume(p)
	}
	if err == nil {
		_, err = io.CopyN(io.Discard, r.z, off-r.out)
	}
	if err == nil {
		n, err = io.ReadFull(r.z, b)
	}
	r.out = off + int64(n)
	if err != nil {
		r.out = -1
	}
	return n, err
}

func (r *Reader) resume(p Checkpoint) error {
	window, err := r.storedWindow(p)
	if err != nil {
		return err
	}
	if r.z == nil {
		r.z = new(inflate.Reader)
	}
	r.z.Resume(p.boundary(window), io.NewSectionReader(r.File, p.In, math.MaxInt64-p.In))
	r.out = p.Out
	return nil
}

func (r *Reader) storedWindow(p Checkpoint) ([]byte, error) {
	if p.Length < 0 || p.Length > WindowSize || p.In < 0 || p.Bit > 7 {
		return nil, ErrUnsupported
	}
	var stored io.Reader = io.NewSectionReader(r.Windows, p.Window, cmp.Or(p.Packed, int64(p.Length)))
	if p.Packed > 0 {
		stored = flate.NewReader(stored)
	}
	window := make([]byte, p.Length)
	_, err := io.ReadFull(stored, window)
	return window, err
}

// WindowAt returns the window of p, which need not be one of r's own checkpoints.
func (r *Reader) WindowAt(p Checkpoint) ([]byte, error) {
	if i := r.Checkpoints.Before(p.Out); i >= 0 && r.Checkpoints[i].Out == p.Out {
		return r.storedWindow(r.Checkpoints[i])
	}
	window := make([]byte, p.Length)
	_, err := r.ReadAt(window, p.Out-int64(p.Length))
	return window, err
}

// Resume returns the uncompressed data from p on. rest is the gzip file from p.In on, and may end early.
func Resume(p Checkpoint, window []byte, rest io.Reader) io.Reader {
	z := new(inflate.Reader)
	z.Resume(p.boundary(window), rest)
	return z
}

func (p Checkpoint) boundary(window []byte) inflate.Boundary {
	return inflate.Boundary{Out: p.Out, In: p.In, Bit: p.Bit, Window: window}
}
