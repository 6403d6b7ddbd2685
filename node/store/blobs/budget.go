package blobs

import (
	"fmt"
	"math"
	"os"
	"sync"

	"github.com/dockchains/dockchain/node/api"
)

// MaxSmallBlob is the size, in bytes, of the largest blob that may use [Limits.SmallReserve]. Typical manifests and
// configs are smaller.
const MaxSmallBlob = 1 << 20

// unknownSize stands for the size of an upload, which does not use the reserve.
const unknownSize = math.MaxInt64

// A budget holds what the store needs to share its disk with other programs.
type budget struct {
	small     int64 // total size of the small blobs
	announced int64 // sum of the calls of Expect that are not done
	capacity  int64 // what the store's capacity will be after the announced writes
}

func smallBytes(size int64) int64 {
	if size > MaxSmallBlob {
		return 0
	}
	return size
}

// Expect announces that another program is about to write n bytes to the store's disk. The store leaves that space
// free, in addition to [Limits.KeepFree], until the bytes appear on the disk or done is called. Expect evicts nothing,
// but may reclaim scratch space.
func (s *Store) Expect(n int64) (done func()) {
	s.ReclaimScratch(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	space, _ := s.space() // zero if unknown
	free, n := int64(space.Free), min(max(n, 0), int64(space.Size))
	s.budget.capacity = s.capacity(free) - s.expectedBytes(free) - n
	s.budget.announced += n
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.budget.announced -= n
	})
}

// capacity returns the bytes that would be free if the store were empty. Only other programs change it. The caller
// holds mu.
func (s *Store) capacity(free int64) int64 {
	return free + s.bytes + s.stagedBytes() - s.unwrittenBytes()
}

// expectedBytes returns the announced bytes that are not on the disk yet. The caller holds mu.
func (s *Store) expectedBytes(free int64) int64 {
	if s.budget.announced == 0 {
		return 0
	}
	return min(max(s.capacity(free)-s.budget.capacity, 0), s.budget.announced)
}

// unwrittenBytes returns the reserved bytes that downloads have not written yet. The caller holds mu.
func (s *Store) unwrittenBytes() (n int64) {
	for d, r := range s.reserved {
		if info, err := os.Lstat(s.Partial(d)); err == nil {
			n += max(r.size-onDisk(info), 0)
		} else {
			n += r.size
		}
	}
	return n
}

// checkSpace returns a *fullError if a write would exceed the quota, or take space that must stay free. more is the
// number of bytes to count against the quota, disk the number still to be written to the disk, and blobSize the size
// of the largest blob in the write. The caller holds mu.
func (s *Store) checkSpace(more, disk, blobSize int64) error {
	if s.limits.Quota > 0 {
		used := s.bytes + s.stagedBytes()
		if over := used + more - s.limits.Quota; over > 0 && more > 0 {
			return &fullError{&QuotaError{Need: more, Used: used, Quota: s.limits.Quota}, over}
		}
	}
	if s.limits.KeepFree+s.budget.announced <= 0 || disk <= 0 {
		return nil
	}
	space, err := s.space()
	free := int64(space.Free)
	keep := s.limits.KeepFree + s.expectedBytes(free)
	over := disk + keep - free
	if s.limits.SmallReserve > 0 && blobSize <= MaxSmallBlob && free-more > minFreeBytes {
		over = min(over, s.budget.small+more-s.limits.SmallReserve)
	}
	if err == nil && over > 0 {
		return &fullError{fmt.Errorf("%w: %d more bytes are needed; %d are free, and %d of them must stay free",
			api.ErrDiskFull, disk, free, keep), over}
	}
	return nil
}
