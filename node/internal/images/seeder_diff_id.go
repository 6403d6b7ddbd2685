package images

import (
	"compress/gzip"
	"context"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/gzipat"
)

// maxZstdWindow is the default limit of the zstd command, in bytes.
const maxZstdWindow = 128 << 20

// HasDiffID reports whether the stored layer unpacks to a tar with the digest diffID. A config may claim any.
func (s *Seeder) HasDiffID(ctx context.Context, layer, diffID digest.Digest) bool {
	if layer == diffID {
		return true
	}
	f, err := s.OpenLayer(layer)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || diffID.Validate() != nil {
		return false
	}
	tar, err := decompress(f)
	if err != nil {
		return false
	}
	defer tar.Close()
	got, err := diffID.Algorithm().FromReader(io.LimitReader(contextReader{ctx, tar}, MaxTarSize(info.Size())))
	return err == nil && got == diffID
}

// decompress returns the content of a gzip or zstd file.
func decompress(f *os.File) (io.ReadCloser, error) {
	if gzipat.IsGzip(f) {
		return gzip.NewReader(f)
	}
	z, err := zstd.NewReader(f, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return nil, err
	}
	return z.IOReadCloser(), nil
}
