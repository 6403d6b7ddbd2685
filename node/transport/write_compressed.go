package transport

import (
	"bufio"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// CompressFor wraps write so that its output has the compression that the extension of file stands for: gzip, zstd or
// none. It returns an error for xz and bzip2, which this package can only read.
func CompressFor(file string, write func(io.Writer) error) (func(io.Writer) error, error) {
	var newEncoder func(io.Writer) (io.WriteCloser, error)
	switch ext := filepath.Ext(file); strings.ToLower(ext) {
	case ".gz", ".tgz":
		newEncoder = func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }
	case ".zst", ".tzst", ".zstd":
		newEncoder = func(w io.Writer) (io.WriteCloser, error) {
			return zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
		}
	case ".xz", ".txz", ".bz2", ".tbz", ".tbz2":
		return nil, fmt.Errorf("cannot write %s files; end the name with .tar, .tar.gz or .tar.zst", ext)
	default:
		return write, nil
	}
	return func(w io.Writer) error {
		buffer := bufio.NewWriterSize(w, copyBuffer) // gzip writes a few hundred bytes at a time
		encoder, err := newEncoder(buffer)
		if err != nil {
			return err
		}
		if err := write(encoder); err != nil {
			return err // without its end marker, the output cannot pass for complete
		}
		if err := encoder.Close(); err != nil {
			return err
		}
		return buffer.Flush()
	}, nil
}
