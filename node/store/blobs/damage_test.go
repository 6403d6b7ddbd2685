package blobs

import (
	"bytes"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

type damageCounter struct {
	noMonitor
	n int
}

func (c *damageCounter) Damaged(digest.Digest) { c.n++ }

func storeWith(t *testing.T, data []byte) (*Store, digest.Digest, *damageCounter) {
	t.Helper()
	s, d, damaged := newStore(t), digest.FromBytes(data), &damageCounter{}
	s.SetMonitor(damaged)
	if err := s.Put(t.Context(), d, -1, bytes.NewReader(data)); err != nil {
		t.Fatal(err)
	}
	return s, d, damaged
}

func TestCheckSetsDamageAside(t *testing.T) {
	t.Parallel()
	s, d, damaged := storeWith(t, content(1, 1000))
	if err := s.Check(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	flip(t, s.Path(d), 500)
	for _, want := range []error{ErrDigestMismatch, api.ErrNoBlob} {
		if err := s.Check(t.Context(), d); !errors.Is(err, want) {
			t.Errorf("Check = %v, want %v", err, want)
		}
	}
	if u := s.Usage(); u.Bytes != 0 || u.Staged == 0 || !exists(s.Partial(d)) || damaged.n != 1 {
		t.Errorf("usage %+v after %d reports, want a partial download and one report", u, damaged.n)
	}
}

func TestStoringAgainReplacesDamage(t *testing.T) {
	t.Parallel()
	data := content(2, 1000)
	for name, store := range map[string]func(*Store, digest.Digest) error{
		"Put": func(s *Store, d digest.Digest) error { return s.Put(t.Context(), d, 1000, bytes.NewReader(data)) },
		"Ingest": func(s *Store, _ digest.Digest) error {
			_, _, err := s.Ingest(t.Context(), digest.SHA256, bytes.NewReader(data))
			return err
		},
		"Adopt": func(s *Store, d digest.Digest) error {
			return errors.Join(os.WriteFile(s.Partial(d), data, 0o600), s.Adopt(t.Context(), d, 1000))
		},
	} {
		s, d, damaged := storeWith(t, data)
		flip(t, s.Path(d), 500)
		if err := errors.Join(store(s, d), s.Verify(t.Context(), d)); err != nil || damaged.n != 1 {
			t.Errorf("%s: %v after %d reports", name, err, damaged.n)
		}
	}
}

func TestCheckKeepsAReplacement(t *testing.T) {
	t.Parallel()
	data := content(3, 1000)
	s, d, _ := storeWith(t, data)
	flip(t, s.Path(d), 500)
	_ = s.CheckPaced(t.Context(), d, func(int) {
		if err := s.Put(t.Context(), d, 1000, bytes.NewReader(data)); err != nil {
			t.Error(err)
		}
	})
	if err := s.Verify(t.Context(), d); err != nil {
		t.Errorf("the file that was stored during the check: %v", err)
	}
}

func TestCheckCachedHashesAfterServing(t *testing.T) {
	t.Parallel()
	s, d, _ := storeWith(t, content(4, minCachedSize))
	first := 0
	if _, ok := changeTime(s.Path(d)); !ok {
		first = minCachedSize // without a ctime, no result is cached
	}
	for _, want := range []int{first, minCachedSize} {
		read := 0
		if err := s.CheckCached(t.Context(), d, func(n int) { read += n }); err != nil || read != want {
			t.Errorf("CheckCached read %d bytes, want %d: %v", read, want, err)
		}
		s.Sending(d, "client")()
	}
}

// failingDisk is an empty file whose first reads fail.
type failingDisk struct{ failures int }

func (f *failingDisk) ReadAt([]byte, int64) (int, error) {
	if f.failures--; f.failures >= 0 {
		return 0, syscall.EIO
	}
	return 0, io.EOF
}

func TestOnlyRepeatedReadErrorsAreDamage(t *testing.T) {
	t.Parallel()
	for failures, want := range []error{nil, nil, ErrDigestMismatch} {
		if _, err := verifyContent(t.Context(), digest.FromBytes(nil), &failingDisk{failures}); !errors.Is(err, want) {
			t.Errorf("after %d failures: %v, want %v", failures, err, want)
		}
	}
}
