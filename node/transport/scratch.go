package transport

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Scratch is a temporary blob store for inspecting an image without keeping it. It verifies all blobs and stores
// manifests and configs. A large layer becomes a sparse file of the right size with only its first bytes.
type Scratch struct{ dir string }

// scratchPrefixSize is how many bytes of each blob a Scratch keeps.
const scratchPrefixSize = image.MaxManifest * 2

// NewScratch creates a Scratch in a temporary directory, which Close removes.
func NewScratch() (*Scratch, error) {
	dir, err := os.MkdirTemp("", "dockchain-*")
	return &Scratch{dir}, err
}

// Close removes the temporary directory.
func (s *Scratch) Close() error { return os.RemoveAll(s.dir) }

func (s *Scratch) path(d digest.Digest) string {
	return filepath.Join(s.dir, d.Algorithm().String()+"-"+d.Encoded())
}

// Open implements Source.
func (s *Scratch) Open(d digest.Digest) (*os.File, error) {
	if err := image.CheckDigest(d); err != nil {
		return nil, err
	}
	return os.Open(s.path(d))
}

// Stat implements Source.
func (s *Scratch) Stat(d digest.Digest) (int64, error) {
	if err := image.CheckDigest(d); err != nil {
		return 0, err
	}
	fi, err := os.Stat(s.path(d))
	if err != nil {
		return 0, err
	}
	return fi.Size(), nil
}

// Put implements Blobs.
func (s *Scratch) Put(ctx context.Context, d digest.Digest, size int64, r io.Reader) error {
	if _, err := s.Stat(d); err == nil {
		return nil
	}
	got, n, err := s.Ingest(ctx, d.Algorithm(), r)
	if err == nil && (got != d || (size >= 0 && n != size)) {
		err = fmt.Errorf("%s: %w", d, api.ErrCorruptFile)
	}
	return err
}

// Ingest implements Blobs.
func (s *Scratch) Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (_ digest.Digest, n int64, err error) {
	f, err := os.CreateTemp(s.dir, "new-*")
	if err != nil {
		return "", 0, err
	}
	defer os.Remove(f.Name()) // no effect after the rename
	defer f.Close()
	sum := alg.Digester()
	n, err = copyAll(io.MultiWriter(sum.Hash(), f), io.LimitReader(r, scratchPrefixSize))
	if err == nil && n == scratchPrefixSize {
		var more int64
		more, err = copyAll(sum.Hash(), r)
		n += more
	}
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		err = f.Truncate(n)
	}
	if err != nil {
		return "", n, err
	}
	return sum.Digest(), n, os.Rename(f.Name(), s.path(sum.Digest()))
}

var _ Blobs = (*Scratch)(nil)
