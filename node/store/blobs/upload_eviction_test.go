package blobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// Idle uploads are evicted for new ones: empty ones first, then the oldest, and never active ones.
func TestIdleUploadsAreEvicted(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	now := time.Now()
	u := newUploads(t, s, UploadLimits{Sessions: 4, Now: func() time.Time { return now }})
	slow := begin(t, u, digest.SHA256)
	r, w := io.Pipe()
	done := make(chan error, 1)
	go func() {
		_, err := u.Append(t.Context(), t.Context(), "a", slow, 0, r)
		done <- err
	}()
	if _, err := w.Write([]byte("x")); err != nil { // it is being read now
		t.Fatal(err)
	}
	ids := map[string]string{}
	for _, name := range []string{"older", "newer", "empty"} {
		now = now.Add(time.Second)
		ids[name] = begin(t, u, digest.SHA256)
		if name == "empty" {
			continue
		}
		if _, err := appendTo(t, u, ids[name], 0, []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
	now = now.Add(2 * time.Second)
	for _, goes := range []string{"empty", "older", "newer"} {
		id := begin(t, u, digest.SHA256)
		if _, err := appendTo(t, u, id, 0, []byte("y")); err != nil {
			t.Fatal(err)
		}
		if _, err := u.Size("a", ids[goes]); !errors.Is(err, ErrNoUpload) {
			t.Fatalf("%s is still there (%v)", goes, err)
		}
		delete(ids, goes)
		for name, id := range ids {
			if _, err := u.Size("a", id); err != nil {
				t.Fatalf("%s went before %s: %v", name, goes, err)
			}
		}
	}
	if _, err := u.Begin("a", digest.SHA256); !errors.Is(err, ErrTooManyUploads) {
		t.Errorf("one more, when all are at it: %v", err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Errorf("the one under way: %v", err)
	}
}

// fetched is a store with a quota, in which one blob may go for others, if that is enough.
func fetched(t *testing.T, quota, size int) (s *Store, d digest.Digest, asked *[]int64) {
	t.Helper()
	s = newStore(t)
	d, asked = put(t, s, 1, size), new([]int64)
	s.SetLimits(Limits{Quota: int64(quota)}, func(_ context.Context, need int64) {
		*asked = append(*asked, need)
		if have, err := s.Stat(d); err == nil && need <= have {
			if err := s.Delete(d); err != nil {
				t.Error(err)
			}
		}
	})
	return s, d, asked
}

// Nothing is evicted for an upload of unknown size that turns out not to fit.
func TestNoEvictionForOversizedUpload(t *testing.T) {
	t.Parallel()
	const quota, held = 10 * chunkSize, 4 * chunkSize
	for name, c := range map[string]struct {
		size int
		fits bool
	}{"fits": {5 * chunkSize, true}, "fits with the other gone": {9*chunkSize + 1, true}, "all of it": {quota, true}, "too large": {quota + 1, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, d, asked := fetched(t, quota, held)
			u := newUploads(t, s, UploadLimits{})
			data := content(2, c.size)
			id := begin(t, u, digest.SHA256)
			_, err := u.Append(t.Context(), t.Context(), "a", id, 0, bytes.NewReader(data))
			if c.fits {
				if err == nil {
					_, err = u.Commit(t.Context(), "a", id, digest.FromBytes(data))
				}
				if err != nil {
					t.Errorf("%v; room was made for %d", err, *asked)
				}
				return
			}
			if !errors.Is(err, api.ErrStorageQuota) {
				t.Errorf("%v, want %v", err, api.ErrStorageQuota)
			}
			if _, err := s.Stat(d); err != nil {
				t.Errorf("what was there went all the same: %v", err)
			}
			checkUploads(t, u, 0)
			if used := s.Usage().Used(); used != held {
				t.Errorf("%d bytes are used, want %d", used, held)
			}
		})
	}
}

// An upload that exceeds the buffer is refused unless there is space to double it.
func TestEndlessUpload(t *testing.T) {
	t.Parallel()
	s, d, asked := fetched(t, 10*chunkSize, 4*chunkSize)
	u := newUploads(t, s, UploadLimits{})
	if _, err := u.Append(t.Context(), t.Context(), "a", begin(t, u, digest.SHA256), 0, zeros{}); !errors.Is(err, api.ErrStorageQuota) {
		t.Errorf("%v, want %v", err, api.ErrStorageQuota)
	}
	if _, err := s.Stat(d); err != nil || len(*asked) != 1 || slices.Max(*asked) < maxTail {
		t.Errorf("%v; room was asked for %d", err, *asked)
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// Abandoned uploads are collected, and a dry run reports them.
func TestCollectUploads(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	now := time.Now()
	u := newUploads(t, s, UploadLimits{Now: func() time.Time { return now }})
	left := begin(t, u, digest.SHA256)
	if _, err := appendTo(t, u, left, 0, content(1, 100)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		since time.Duration
		dry   bool
		gone  int64
	}{{0, false, 0}, {time.Hour, true, 100}, {time.Hour, false, 100}, {time.Hour, false, 0}} {
		var gone int64
		err := s.CollectUploads(now.Add(c.since), c.dry, func(id string, size int64) {
			if gone += size; id != left {
				t.Errorf("%s went, not %s", id, left)
			}
		})
		if err != nil || gone != c.gone {
			t.Errorf("%+v: %d bytes went (%v)", c, gone, err)
		}
	}
	checkUploads(t, u, 0)
}
