package blobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func TestQuota(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	s.SetLimits(Limits{Quota: 1000}, nil)
	first := put(t, s, 1, 600)
	data := content(2, 401)
	d := digest.FromBytes(data)
	isFull := func(what string, err error) {
		t.Helper()
		var e *QuotaError
		if !errors.As(err, &e) || !errors.Is(err, api.ErrStorageQuota) || e.Quota != 1000 {
			t.Errorf("%s: %v", what, err)
		}
	}
	isFull("put", s.Put(t.Context(), d, 401, bytes.NewReader(data)))
	_, _, err := s.Ingest(t.Context(), digest.SHA256, bytes.NewReader(data))
	isFull("ingest", err)
	isFull("upload", runUpload(t.Context(), s, data))
	isFull("fits", s.Fits(t.Context(), 401))
	_, err = s.Reserve(t.Context(), []Want{{d, 401}})
	isFull("reserve", err)
	if u := s.Usage(); u.Bytes != 600 || u.Used() != 600 {
		t.Errorf("used: %+v", u)
	}
	if err := s.Put(t.Context(), first, 600, nil); err != nil {
		t.Errorf("what is here does not fit: %v", err)
	}
	release, err := s.Reserve(t.Context(), []Want{{first, 600}, {digest.FromString("x"), 400}})
	if err != nil {
		t.Fatal(err)
	}
	isFull("beside what is set aside", s.Fits(t.Context(), 1))
	release()
	release()
	if err := s.Fits(t.Context(), 200); err != nil {
		t.Error(err)
	}
	s.SetLimits(Limits{Quota: 100}, nil) // which is used up already
	if release, err = s.Reserve(t.Context(), []Want{{first, 600}}); err != nil {
		t.Errorf("reserving nothing: %v", err)
	}
	release()
}

// A completed download consumes its reservation.
func TestReservedRoomBecomesBlobs(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	s.SetLimits(Limits{Quota: 20_000}, nil)
	data := content(1, 9000)
	w := Want{digest.FromBytes(data), 9000}
	one, err := s.Reserve(t.Context(), []Want{w})
	if err != nil {
		t.Fatal(err)
	}
	two, err := s.Reserve(t.Context(), []Want{w, {digest.FromString("x"), 11_000}}) // the same one counts once
	if err != nil {
		t.Fatal(err)
	}
	if u := s.Usage(); u.Used() != 20_000 {
		t.Errorf("used: %+v", u)
	}
	if err := os.WriteFile(s.Partial(w.Digest), data, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.Adopt(t.Context(), w.Digest, w.Size); err != nil {
		t.Fatal(err)
	}
	if u := s.Usage(); u.Bytes != 9000 || u.Used() != 20_000 {
		t.Errorf("used: %+v", u)
	}
	one()
	two()
	if u := s.Usage(); u.Bytes != 9000 || u.Used() != 9000 {
		t.Errorf("used: %+v", u)
	}
	checkCount(t, s)
}

// Writers that compete for the last space trigger eviction, and never exceed the quota.
func TestConcurrentWritersEvict(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	const quota = 50_000
	s.SetLimits(Limits{Quota: quota}, func(_ context.Context, need int64) {
		freed := int64(0)
		err := s.Collect(time.Now(), false, func(digest.Digest) bool { return freed >= need }, func(_ digest.Digest, n int64) { freed += n })
		if err != nil {
			t.Error(err)
		}
	})
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for j := range 20 {
				data := content(i*100+j, 5000)
				err := s.Put(t.Context(), digest.FromBytes(data), 5000, bytes.NewReader(data))
				if err != nil && !errors.Is(err, api.ErrStorageQuota) { // others were faster
					t.Error(err)
				}
				if u := s.Usage(); u.Bytes > quota {
					t.Errorf("%d bytes of %d are used", u.Bytes, quota)
				}
			}
		})
	}
	wg.Wait()
	checkStore(t, s)
	checkCount(t, s)
	if u := s.Usage(); u.Blobs == 0 || u.Staged != 0 {
		t.Errorf("used: %+v", u)
	}
}

// Bytes count against the quota while they are being written.
func TestWritesInFlightCountAgainstQuota(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	s.SetLimits(Limits{Quota: 5000}, nil)
	first := &putWriter{ctx: t.Context(), s: s}
	first.w = writerFunc(func(b []byte) (int, error) {
		second := &putWriter{ctx: t.Context(), s: s, w: io.Discard}
		if n, err := second.Write(make([]byte, 1000)); n != 0 || !errors.Is(err, api.ErrStorageQuota) {
			t.Errorf("wrote %d bytes beside the last that fit: %v", n, err)
		}
		second.release()
		return len(b), nil
	})
	if n, err := first.Write(make([]byte, 5000)); n != 5000 || err != nil {
		t.Errorf("wrote %d bytes: %v", n, err)
	}
	first.release()
	if u := s.Usage(); u.Used() != 0 {
		t.Errorf("used: %+v", u)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// Writers that lack space at the same moment cause one eviction, if that frees enough for all.
func TestWritersTakeTurnsToEvict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		old, size, err := s.Ingest(t.Context(), digest.SHA256, strings.NewReader("old blob"))
		if err != nil {
			t.Fatal(err)
		}
		s.SetLimits(Limits{Quota: size}, func(context.Context, int64) {
			time.Sleep(time.Second)
			if err := s.Delete(old); err != nil {
				t.Errorf("evicting again: %v", err)
			}
		})
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() {
				if err := s.Fits(t.Context(), 1); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
	})
}
