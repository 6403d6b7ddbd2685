package transport

import (
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	"github.com/xi2/xz"

	"github.com/dockchains/dockchain/internal/inflate"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// maxExpansion is the maximum compression ratio of an archive, enforced beyond freeExpansion bytes of output. Only
	// runs of zeros compress better; users must decompress such archives first.
	maxExpansion  = 200
	freeExpansion = 1 << 30
	// maxWindow limits a decompressor's window, and so its memory, in bytes. It is the default limit of zstd(1), and
	// twice what xz -9 needs.
	maxWindow = 128 << 20
)

type compression int

const (
	uncompressed compression = iota
	gzipped
	zstandard
	xzipped
	bzipped
)

func (c compression) String() string {
	return [...]string{"none", "gzip", "zstd", "xz", "bzip2"}[c]
}

// sniffLen is how many leading bytes are needed to detect a compression format.
const sniffLen = 10

// sniff detects the compression format from the first bytes.
func sniff(head []byte) compression {
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		return gzipped
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}),
		len(head) > 4 && head[0]&0xf0 == 0x50 && bytes.HasPrefix(head[1:], []byte{0x2a, 0x4d, 0x18}): // pzstd begins with a frame to skip
		return zstandard
	case bytes.HasPrefix(head, []byte("\xfd7zXZ\x00")):
		return xzipped
	case bytes.HasPrefix(head, []byte("BZh")) && len(head) >= sniffLen &&
		(string(head[4:10]) == "1AY&SY" || string(head[4:10]) == "\x17rE8P\x90"):
		return bzipped
	}
	return uncompressed
}

// decompress returns a reader that decompresses r. The reader fails with image.ErrTooLarge beyond max(floor, ratio ×
// compressed bytes read), and with api.ErrBadArchive on invalid data.
func decompress(r io.Reader, c compression, floor, ratio int64) (io.ReadCloser, error) {
	in := &countingReader{r: r}
	out, err := newDecoder(in, c)
	if err != nil {
		return nil, in.classifyError(c, err)
	}
	return &expansionLimiter{ReadCloser: out, in: in, c: c, floor: floor, ratio: ratio}, nil
}

func newDecoder(in io.Reader, c compression) (io.ReadCloser, error) {
	switch c {
	case gzipped:
		return inflate.NewReader(in)
	case zstandard:
		z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	case xzipped:
		z, err := xz.NewReader(in, maxWindow)
		return io.NopCloser(z), err
	case bzipped:
		return io.NopCloser(bzip2.NewReader(in)), nil
	}
	return io.NopCloser(in), nil
}

// countingReader counts the bytes read from r, and records whether r failed.
type countingReader struct {
	r      io.Reader
	n      int64
	failed bool
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	c.failed = c.failed || (err != nil && !errors.Is(err, io.EOF))
	return n, err
}

// classifyError wraps a decompression error in api.ErrBadArchive or image.ErrTooLarge. Errors of the underlying reader
// are returned unchanged.
func (c *countingReader) classifyError(how compression, err error) error {
	if c.failed || how == uncompressed {
		return err
	}
	if errors.Is(err, xz.ErrMemlimit) {
		return fmt.Errorf("xz with a dictionary of more than %d MiB: %w", maxWindow>>20, image.ErrTooLarge)
	}
	return fmt.Errorf("decompressing %s: %w: %w", how, api.ErrBadArchive, err)
}

type expansionLimiter struct {
	io.ReadCloser
	in           *countingReader
	c            compression
	n            int64
	floor, ratio int64
}

func (e *expansionLimiter) Read(p []byte) (int, error) {
	n, err := e.ReadCloser.Read(p)
	e.n += int64(n)
	if e.n > e.floor && e.n/e.ratio > e.in.n {
		return n, fmt.Errorf("expands more than %d times: %w", e.ratio, image.ErrTooLarge)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		err = e.in.classifyError(e.c, err)
	}
	return n, err
}

// putUnpacked decompresses and stores an xz or bzip2 layer. docker load accepts these formats, but manifests do not
// allow them.
func putUnpacked(ctx context.Context, r io.Reader, c compression, diffID digest.Digest, dst Blobs) (generatedDescriptor, error) {
	plain, err := decompress(r, c, freeLayerExpansion, maxLayerExpansion)
	if err != nil {
		return generatedDescriptor{}, err
	}
	defer plain.Close()
	d, n, err := dst.Ingest(ctx, digest.SHA256, (&meter{}).reader(ctx, "", -1, plain))
	if err != nil {
		return generatedDescriptor{}, fmt.Errorf("storing: %w", err)
	}
	if diffID.Algorithm() == digest.SHA256 && d != diffID {
		return generatedDescriptor{}, fmt.Errorf("is %s without %s, the config says %s: %w", d, c, diffID, api.ErrCorruptFile)
	}
	return generatedDescriptor{MediaType: layerType(uncompressed), Digest: d, Size: n}, nil
}
