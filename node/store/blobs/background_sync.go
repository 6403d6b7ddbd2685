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
	// syncStep is the number of unsynced bytes that triggers a background sync.
	syncStep = 32 << 20
	// slowSyncStep is the number of unsynced bytes that triggers a background sync if the last sync began at least
	// slowSyncAfter ago. Without it, many slow downloads that finish together would all wait for the disk at once.
	slowSyncStep  = 4 << 20
	slowSyncAfter = time.Second
)

// syncer fsyncs a file in the background while it is written, so that the final fsync is quick. Merely starting
// writeback is not enough: flushing a gigabyte from the disk's own cache was measured at a fifth of the download time.
//
// A later fsync would not report data that an earlier one lost, so any error fails the whole file.
type syncer struct {
	sync func() error

	mu      sync.Mutex
	synced  int64     // bytes that were written when the last sync began
	since   time.Time // start of the last sync, or else time of the first write
	running sync.WaitGroup
	busy    bool
	err     error
}

// advance records that n bytes have been written in total, and starts a sync if one is due. It does not block.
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
	return n-s.synced >= syncStep || (n-s.synced >= slowSyncStep && time.Since(s.since) >= slowSyncAfter)
}

// wait waits for a running sync, and returns the first sync error.
func (s *syncer) wait() error {
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Ahead syncs a partial download in the background while other code writes it, so that [Store.AdoptHashed] is quick.
// Create one with [Store.Ahead].
type Ahead struct {
	s    *Store
	path string

	mu     sync.Mutex
	file   *os.File // the partial download; opened only once enough is written to need a sync
	ended  bool
	syncer syncer
}

// Ahead returns a background syncer for the partial download of d. Call it before writing, and call End afterwards.
func (s *Store) Ahead(d digest.Digest) *Ahead { return &Ahead{s: s, path: s.Partial(d)} }

// Reached records that n bytes of the download have been written, and may start a sync. It does not block.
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
			return // Adopt will report the problem
		}
		a.file, a.syncer.sync = f, f.Sync
	}
	a.syncer.advance(n)
}

// End waits for a running sync. If any sync failed, it deletes the download: dirty pages may be lost, and a later
// fsync would not report it.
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
