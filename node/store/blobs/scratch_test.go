package blobs

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
)

const (
	scratchSize = 50 << 20
	spareBytes  = 1 << 10 // what fits beside the scratch files
	scratchKeep = 100 << 20
)

// withScratch returns two stores on one disk. A job of the first has nearly all the space that may be used.
func withScratch(t *testing.T) (stores [2]*Store, scratch *Scratch, job context.Context) {
	var set ScratchSet
	var written atomic.Int64
	for i := range stores {
		s, err := OpenBeside(t.TempDir(), &set)
		if err != nil {
			t.Fatal(err)
		}
		s.spaceOf = func(string) (filesys.Space, error) {
			free := scratchKeep + scratchSize + spareBytes - written.Load()
			return filesys.Space{Free: uint64(free), Size: 1 << 30}, nil
		}
		s.SetLimits(Limits{KeepFree: scratchKeep}, func(context.Context, int64) { t.Error("images are evicted") })
		stores[i] = s
	}
	scratch, job = stores[0].NewScratch(t.Context())
	if err := scratch.Grow(scratchSize); err != nil {
		t.Fatal(err)
	}
	written.Store(scratchSize)
	context.AfterFunc(job, func() {
		written.Store(0)
		scratch.Release()
	})
	return stores, scratch, job
}

func TestWritesReclaimScratch(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	for name, write := range map[string]func(*Store, []byte) error{
		"Put": func(s *Store, b []byte) error {
			return s.Put(ctx, digest.FromBytes(b), int64(len(b)), bytes.NewReader(b))
		},
		"Ingest": func(s *Store, b []byte) error {
			_, _, err := s.Ingest(ctx, digest.SHA256, bytes.NewReader(b))
			return err
		},
		"Reserve": func(s *Store, b []byte) error {
			_, err := s.Reserve(ctx, []Want{{digest.FromBytes(b), int64(len(b))}})
			return err
		},
		"Fits":   func(s *Store, b []byte) error { return s.Fits(ctx, int64(len(b))) },
		"upload": func(s *Store, b []byte) error { return s.acquireSpace(int64(len(b)), unknownSize) },
		"Expect": func(s *Store, b []byte) error {
			s.Expect(int64(len(b)))()
			return nil
		},
	} {
		for i := range 2 {
			for size, wantEnded := range map[int]bool{spareBytes: false, spareBytes + 1: true} {
				stores, _, job := withScratch(t)
				err := write(stores[i], make([]byte, size))
				if isEnded := job.Err() != nil; err != nil || isEnded != wantEnded {
					t.Errorf("%s(%d) in store %d: %v; ended = %v, want %v", name, size, i, err, isEnded, wantEnded)
				}
			}
		}
	}
}

func TestScratchCountsAsFree(t *testing.T) {
	t.Parallel()
	stores, _, _ := withScratch(t)
	for i, s := range stores {
		if got, want := s.Usage().Free, int64(scratchKeep+scratchSize+spareBytes); got != want {
			t.Errorf("store %d has %d bytes free, want %d", i, got, want)
		}
	}
}

func TestScratchLeavesReservedSpace(t *testing.T) {
	t.Parallel()
	stores, scratch, job := withScratch(t)
	if _, err := stores[0].Reserve(t.Context(), []Want{{digest.FromString("a"), spareBytes}}); err != nil {
		t.Fatal(err)
	}
	scratch.allowed.Store(0) // the next look at the disk is due
	if err := scratch.Grow(spareBytes); !errors.Is(err, ErrNoScratch) || job.Err() == nil {
		t.Errorf("Grow = %v, want %v and the end of the job", err, ErrNoScratch)
	}
}
