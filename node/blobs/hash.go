package blobs

import (
	"context"
	"fmt"
	stdhash "hash"
	"io"

	// The hashes behind the algorithms of go-digest.
	_ "crypto/sha256"
	_ "crypto/sha512"

	"github.com/opencontainers/go-digest"
)

// chunkSize is how much is read at once, and how soon a context is obeyed.
const chunkSize = 256 << 10

// Hashes wants more of the hashes of content than its digest; by them content is hashed
// once for all who need it.
type Hashes interface {
	// New is a hash that saw nothing yet.
	New(alg digest.Algorithm) stdhash.Hash
	// Stored is told of a blob that was put or uploaded, and the hash that saw all of it.
	Stored(d digest.Digest, h stdhash.Hash)
}

// HashBy is called before anything is stored.
func (s *Store) HashBy(h Hashes) { s.hashes = h }

// digestsOnly wants no more.
type digestsOnly struct{}

func (digestsOnly) New(alg digest.Algorithm) stdhash.Hash { return alg.Hash() }
func (digestsOnly) Stored(digest.Digest, stdhash.Hash)    {}

// hash reads r to its end.
func hash(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	return hashBy(ctx, alg, alg.Hash(), r)
}

func hashBy(ctx context.Context, alg digest.Algorithm, h stdhash.Hash, r io.Reader) (digest.Digest, int64, error) {
	n, err := io.CopyBuffer(h, contextReader{ctx, r}, make([]byte, chunkSize))
	if err != nil {
		return "", n, err
	}
	return digest.NewDigest(alg, h), n, nil
}

// contextReader ends with the error of its context.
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

// compareSize compares sizes in bytes; a want of -1 is any.
func compareSize(d digest.Digest, got, want int64) error {
	if want >= 0 && got != want {
		return fmt.Errorf("%w: %s has %d bytes instead of %d", ErrSizeMismatch, d, got, want)
	}
	return nil
}
