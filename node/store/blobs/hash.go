package blobs

import (
	"context"
	"fmt"
	stdhash "hash"
	"io"

	// Register the hash functions that go-digest needs for sha256 and sha512 digests.
	_ "crypto/sha256"
	_ "crypto/sha512"

	"github.com/opencontainers/go-digest"
)

// chunkSize is the read buffer size. Cancellation is checked once per chunk.
const chunkSize = 256 << 10

// Hashes lets other code supply the store's hash implementation, so that one pass over a blob can compute more than
// its digest.
type Hashes interface {
	// New returns a fresh hash for alg.
	New(alg digest.Algorithm) stdhash.Hash
	// Stored is called after a blob was put or uploaded, with the hash that consumed its content.
	Stored(d digest.Digest, h stdhash.Hash)
}

// HashBy sets the store's Hashes. Call it before storing any blob.
func (s *Store) HashBy(h Hashes) { s.hashes = h }

// digestsOnly is the default Hashes, which computes only the digest.
type digestsOnly struct{}

func (digestsOnly) New(alg digest.Algorithm) stdhash.Hash { return alg.Hash() }
func (digestsOnly) Stored(digest.Digest, stdhash.Hash)    {}

// hash returns the digest and size of r's content.
func hash(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	return hashBy(ctx, alg, alg.Hash(), r)
}

func hashBy(ctx context.Context, alg digest.Algorithm, h stdhash.Hash, r io.Reader) (digest.Digest, int64, error) {
	buf := buffers.Get().(*[chunkSize]byte)
	defer buffers.Put(buf)
	n, err := io.CopyBuffer(h, contextReader{ctx, r}, buf[:])
	if err != nil {
		return "", n, err
	}
	return digest.NewDigest(alg, h), n, nil
}

// contextReader is a reader that fails once ctx is done.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (r contextReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.r.Read(p)
}

func compare(got, want digest.Digest) error {
	if got != want {
		return fmt.Errorf("%w: %s has the content of %s", ErrDigestMismatch, want, got)
	}
	return nil
}

// compareSize returns ErrSizeMismatch unless got equals want, or want is -1.
func compareSize(d digest.Digest, got, want int64) error {
	if want >= 0 && got != want {
		return fmt.Errorf("%w: %s has %d bytes instead of %d", ErrSizeMismatch, d, got, want)
	}
	return nil
}
