package metainfo

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/opencontainers/go-digest"
)

// Hashing can resume from every recorded state, however the writes were split.
func TestStates(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	data := randomBytes(1, 3*stateStep+77)
	for _, alg := range []digest.Algorithm{digest.SHA256, digest.SHA512} {
		s := NewStates(alg)
		s.Write([]byte("what is forgotten"))
		s.Reset()
		for b := data; len(b) > 0; {
			n := min(random.IntN(2*stateStep), len(b))
			s.Write(b[:n])
			b = b[n:]
		}
		if got := digest.NewDigest(alg, s); got != alg.FromBytes(data) {
			t.Errorf("%s is %s", alg, got)
		}
		for n := int64(stateStep); n < int64(len(data)); n += stateStep {
			h := resumeHash(alg, s.at(n), n)
			h.Write(data[n:])
			if got := digest.NewDigest(alg, h); got != alg.FromBytes(data) {
				t.Errorf("from byte %d on %s is %s", n, alg, got)
			}
		}
	}
}

// BuildLayer reuses the states of an earlier hash pass.
func TestKnownStates(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 1, 2<<20+5)
	whole, short := NewStates(digest.SHA256), NewStates(digest.SHA256)
	whole.Write(bl.data)
	short.Write(bl.data[:1<<20])
	for name, known := range map[string]*States{"whole": whole, "short": short, "another hash": NewStates(digest.SHA512)} {
		info, _, err := BuildLayer(t.Context(), bl.name, int64(len(bl.data)), bl.reader(), known)
		if err != nil || !bytes.Equal(info, bl.info) {
			t.Errorf("%s: another info dict, %v", name, err)
		}
	}
}

// Each piece of a layer verifies independently, and the last yields the digest.
func TestVerify(t *testing.T) {
	t.Parallel()
	bl, other := newBlob(t, 1, 5*stateStep+1), newBlob(t, 2, 5*stateStep+1)
	l, err := Parse(bl.info)
	if err != nil {
		t.Fatal(err)
	}
	verify := func(piece int, data []byte) (digest.Digest, error) {
		off, n := l.Extent(piece)
		return l.Verify(piece, io.NewSectionReader(bytes.NewReader(data), off, n))
	}
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(l.NumPieces()) {
		want := digest.Digest("")
		if i == l.NumPieces()-1 {
			want = digest.NewDigestFromEncoded(digest.SHA256, bl.name)
		}
		if got, err := verify(i, bl.data); err != nil || got != want {
			t.Errorf("piece %d: %q, %v", i, got, err)
		}
		if _, err := verify(i, other.data); !errors.Is(err, ErrWrongPiece) {
			t.Errorf("piece %d of another layer: %v", i, err)
		}
	}
	if _, err := verify(5, bl.data[:5*stateStep]); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a piece that is not there: %v", err)
	}
	l.states[0] ^= 1
	for i, want := range []error{ErrWrongPiece, ErrWrongPiece, nil} {
		if _, err := verify(i, bl.data); !errors.Is(err, want) {
			t.Errorf("piece %d beside a wrong state: %v, want %v", i, err, want)
		}
	}
}
