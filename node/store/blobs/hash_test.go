package blobs

import (
	"bytes"
	"errors"
	stdhash "hash"
	"testing"

	"github.com/opencontainers/go-digest"
)

// curious keeps the hashes of what was stored.
type curious struct {
	digestsOnly
	stored map[digest.Digest]stdhash.Hash
}

func (c *curious) Stored(d digest.Digest, h stdhash.Hash) { c.stored[d] = h }

// Hashes.Stored receives the complete hash, and only for blobs that were stored.
func TestHashBy(t *testing.T) {
	t.Parallel()
	s, c := newStore(t), &curious{stored: map[digest.Digest]stdhash.Hash{}}
	s.HashBy(c)
	put, uploaded, wrong := content(1, 2*chunkSize+1), content(2, 2*chunkSize+1), content(3, 5)
	if err := s.Put(t.Context(), digest.FromBytes(put), -1, bytes.NewReader(put)); err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), digest.FromString("else"), -1, bytes.NewReader(wrong)); !errors.Is(err, ErrDigestMismatch) {
		t.Fatal(err)
	}
	u := newUploads(t, s, UploadLimits{})
	id := begin(t, u, digest.SHA256)
	for from := 0; from < len(uploaded); from += chunkSize {
		if _, err := appendTo(t, u, id, int64(from), uploaded[from:min(from+chunkSize, len(uploaded))]); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := u.Commit(t.Context(), "a", id, digest.FromBytes(uploaded)); err != nil {
		t.Fatal(err)
	}
	for _, b := range [][]byte{put, uploaded} {
		d := digest.FromBytes(b)
		if h := c.stored[d]; h == nil || digest.NewDigest(digest.SHA256, h) != d {
			t.Errorf("the hash of %s is %v", d, h)
		}
	}
	if len(c.stored) != 2 {
		t.Errorf("%d hashes", len(c.stored))
	}
}
