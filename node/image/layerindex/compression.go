package layerindex

import (
	"bufio"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/dockchains/dockchain/internal/inflate"
)

// Compression is the format of a layer's blob.
type Compression int

// The formats of layers.
const (
	Uncompressed Compression = iota
	Gzip
	Zstd
)

// MaxZstdWindow is the default limit of the zstd command, in bytes. A decoder needs about that much memory.
const MaxZstdWindow = 128 << 20

// Detect returns the format of r without consuming anything. Like containerd, it goes by magic numbers.
func Detect(r *bufio.Reader) (Compression, error) {
	head, err := r.Peek(4)
	switch {
	case errors.Is(err, io.EOF):
		return Uncompressed, nil
	case err != nil:
		return Uncompressed, err
	case string(head[:3]) == "\x1f\x8b\x08":
		return Gzip, nil
	case string(head) == "\x28\xb5\x2f\xfd", head[0]>>4 == 5 && string(head[1:]) == "\x2a\x4d\x18": // or skippable
		return Zstd, nil
	}
	return Uncompressed, nil
}

// OpenTar returns the tar in a layer of any format. Reads fail at a zstd frame whose window exceeds maxWindow bytes.
func OpenTar(layer io.Reader, maxWindow uint64) (io.ReadCloser, error) {
	r := bufio.NewReaderSize(layer, 256<<10)
	switch format, err := Detect(r); format {
	case Gzip:
		return inflate.NewReader(r)
	case Zstd:
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	default:
		return io.NopCloser(r), err
	}
}
