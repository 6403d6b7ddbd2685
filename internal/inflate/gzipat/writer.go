package gzipat

import (
	"bytes"
	"io"

	"github.com/klauspost/compress/gzip"
)

// A Writer writes a gzip file of short streams, whose checkpoints need no windows.
type Writer struct {
	Checkpoints Checkpoints

	w       io.Writer
	z       *gzip.Writer
	stream  bytes.Buffer
	in, out int64
}

// NewWriter returns a Writer to w. comment goes into the first header, and must be ASCII text.
func NewWriter(w io.Writer, comment string) *Writer {
	x := &Writer{w: w}
	x.z, _ = gzip.NewWriterLevel(&x.stream, 2) // the level is valid
	x.z.Comment = comment
	return x
}

// Write implements io.Writer.
func (w *Writer) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		if w.out%alignment == 0 {
			_, _ = w.z.Write(nil) // writes the header; the next write repeats an error
			w.Checkpoints = append(w.Checkpoints, Checkpoint{Out: w.out, In: w.in + int64(w.stream.Len())})
		}
		var m int
		m, err = w.z.Write(b[n:min(len(b), n+int(alignment-w.out%alignment))])
		if n, w.out = n+m, w.out+int64(m); err == nil && w.out%alignment == 0 {
			err = w.endStream()
		}
	}
	return n, err
}

func (w *Writer) endStream() error {
	if err := w.z.Close(); err != nil {
		return err
	}
	n, err := w.stream.WriteTo(w.w)
	w.in += n
	w.z.Reset(&w.stream)
	return err
}

// Close writes the last stream.
func (w *Writer) Close() error { return w.endStream() }
