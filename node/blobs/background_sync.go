package blobs

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

const (
	// syncStep is how many bytes gather before they are synced.
	syncStep = 32 << 20
	// slowSyncStep is enough where they take longer than slowSyncAfter, so that many downloads that
	// end at the same time do not wait for the disk then.
	slowSyncStep  = 4 << 20
	slowSyncAfter = time.Second
)

// A syncer syncs a file while it is written, so that the sync at its end, which alone
// promises anything, has little left to do. It is not enough to have the system begin
// to write: the disk has a cache of its own, and emptying that of a gigabyte measured
// as long as a fifth of its download.
//
// What a sync did not get to the disk no later one may miss, so its error counts for
// the whole file.
type syncer struct {
	sync func() error

	mu      sync.Mutex
	synced  int64     // bytes that were written when the last sync began
	since   time.Time // then it began; until the first one, the first byte was written
	running sync.WaitGroup
	busy    bool
	err     error
}

// advance says how many bytes are written. It does not wait.
func (s *syncer) advance(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy || s.err != nil || !s.isDue(n) {
		return
	}
	s.synced, s.since, s.busy = n, time.Now(), true
	s.running.Go(func() {
		err := s.sync()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.busy, s.err = false, err
	})
}

func (s *syncer) isDue(n int64) bool {
	if s.since.IsZero() {
		s.since = time.Now()
	}
	return n-s.synced >= syncStep || n-s.synced >= slowSyncStep && time.Since(s.since) >= slowSyncAfter
}

// wait waits for a sync under way, and gives the error of any.
func (s *syncer) wait() error {
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// An Ahead syncs a partial download while somebody else writes it, so that
// [Store.AdoptHashed] is quick. Get one with [Store.Ahead].
type Ahead struct {
	s    *Store
	path string

	mu     sync.Mutex
	file   *os.File // nil until there is enough
	ended  bool
	syncer syncer
}

// Ahead is for the partial download of d, from before it is written to until after,
// when End must be called.
func (s *Store) Ahead(d digest.Digest) *Ahead { return &Ahead{s: s, path: s.Partial(d)} }

// Reached says how many bytes of it are written. It does not wait.
func (a *Ahead) Reached(n int64) {
	if n < slowSyncStep {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.ended {
		return
	}
	if a.file == nil {
		f, err := os.OpenFile(a.path, os.O_RDWR, 0)
		if err != nil {
			return // whoever adopts it will tell
		}
		a.file, a.syncer.sync = f, f.Sync
	}
	a.syncer.advance(n)
}

// End waits for a sync under way. After an error the download is gone: what the page
// cache holds of it may never reach the disk, and the next sync would not say so.
func (a *Ahead) End() error {
	a.mu.Lock()
	f := a.file
	a.file, a.ended = nil, true
	a.mu.Unlock()
	if f == nil {
		return nil
	}
	err := a.syncer.wait()
	if err != nil {
		err = errors.Join(fmt.Errorf("syncing a download: %w", noSpace(err)), a.s.discard(a.path))
	}
	return errors.Join(err, f.Close())
}
