package blobs

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/internal/filesys"
)

const (
	// minFreeBesideScratch is the space that scratch files leave for the database, whatever [Limits.KeepFree] says.
	minFreeBesideScratch = 4 * minFreeBytes
	// scratchStep is how many bytes scratch files may grow between two looks at the disk.
	scratchStep = minFreeBytes
)

// ErrNoScratch means that the space of a [Scratch] is needed for something else.
var ErrNoScratch = errors.New("no disk space is left for scratch files")

// A Scratch is the disk space of the temporary files of one optional job, such as making a patch. The store counts that
// space as free, and ends the job when a write needs it.
type Scratch struct {
	store  *Store
	disk   uint64 // the size of its disk, which tells the stores that share it
	cancel context.CancelCauseFunc
	freed  chan struct{}

	size    atomic.Int64
	allowed atomic.Int64 // the size up to which the last look at the disk found space
}

// A ScratchSet holds the open [Scratch] spaces of several stores, which may share a disk. The zero value is empty.
type ScratchSet struct {
	mu   sync.Mutex
	open []*Scratch
}

// NewScratch returns an empty Scratch for files in [Store.StagingDir], and the context for its job. When that context
// ends, the job must promptly delete its files and call [Scratch.Release], because a write may be waiting. For the
// same reason, the job must not write to a store.
func (s *Store) NewScratch(ctx context.Context) (*Scratch, context.Context) {
	space, _ := s.spaceOf(s.putDir()) // zero if unknown
	ctx, cancel := context.WithCancelCause(ctx)
	scratch := &Scratch{store: s, disk: space.Size, cancel: cancel, freed: make(chan struct{})}
	s.scratch.mu.Lock()
	defer s.scratch.mu.Unlock()
	s.scratch.open = append(s.scratch.open, scratch)
	return scratch, ctx
}

// Grow must precede each write of n bytes. If they do not fit, it ends the job's context and returns [ErrNoScratch].
func (sc *Scratch) Grow(n int64) error {
	size := sc.size.Load()
	if size+n > sc.allowed.Load() {
		available := sc.store.ScratchAvailable()
		if n > available {
			sc.cancel(ErrNoScratch)
			return ErrNoScratch
		}
		sc.allowed.Store(size + min(available, n+scratchStep))
	}
	sc.size.Add(n)
	return nil
}

// Release tells the store that the files are deleted. It is idempotent.
func (sc *Scratch) Release() {
	sc.cancel(nil)
	set := sc.store.scratch
	set.mu.Lock()
	defer set.mu.Unlock()
	if i := slices.Index(set.open, sc); i >= 0 {
		set.open = slices.Delete(set.open, i, i+1)
		close(sc.freed)
	}
}

// ScratchAvailable returns how many more bytes of scratch files fit. It is negative if the disk is short.
func (s *Store) ScratchAvailable() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	space, scratch, err := s.measureDisk()
	if err != nil {
		return math.MaxInt64
	}
	free := int64(space.Free)
	keep := max(s.limits.KeepFree, minFreeBesideScratch) + s.expectedBytes(free+sizeOfAll(scratch))
	return free - keep - s.unwrittenBytes()
}

// ReclaimScratch ends the jobs that have scratch files on the store's disk, unless need more bytes fit beside those
// files. It returns once they are deleted. Writes call it themselves.
func (s *Store) ReclaimScratch(need int64) {
	if s.scratch.isEmpty() || need <= s.ScratchAvailable() {
		return
	}
	_, all, _ := s.measureDisk() // none if the disk is unknown
	for _, scratch := range all {
		scratch.cancel(ErrNoScratch)
	}
	for _, scratch := range all {
		<-scratch.freed
	}
}

func (set *ScratchSet) isEmpty() bool {
	set.mu.Lock()
	defer set.mu.Unlock()
	return len(set.open) == 0
}

// space returns the space of the store's disk, with that of scratch files as free. It is zero if it is unknown.
func (s *Store) space() (filesys.Space, error) {
	space, scratch, err := s.measureDisk()
	space.Free += uint64(sizeOfAll(scratch))
	return space, err
}

// measureDisk returns the real space of the store's disk, and the scratch spaces on it. It lists those first, so that
// one that is released meanwhile cannot make the disk seem fuller than it is.
func (s *Store) measureDisk() (filesys.Space, []*Scratch, error) {
	s.scratch.mu.Lock()
	all := slices.Clone(s.scratch.open)
	s.scratch.mu.Unlock()
	space, err := s.spaceOf(s.putDir())
	if err != nil {
		return filesys.Space{}, nil, err
	}
	isElsewhere := func(sc *Scratch) bool { return sc.store != s && sc.disk != space.Size }
	return space, slices.DeleteFunc(all, isElsewhere), nil
}

func sizeOfAll(all []*Scratch) (n int64) {
	for _, scratch := range all {
		n += scratch.size.Load()
	}
	return n
}
