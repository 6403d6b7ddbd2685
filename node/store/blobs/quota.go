package blobs

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// Limits bounds a store's disk usage.
type Limits struct {
	// Quota is the maximum total size of blobs, downloads and uploads, in bytes. 0 means unlimited.
	Quota int64
	// KeepFree is the number of bytes that must stay free on the disk.
	KeepFree int64
	// SmallReserve is how many bytes blobs of up to [MaxSmallBlob] may take in all, even if less than KeepFree is left.
	SmallReserve int64
}

// MakeRoom tries to free need bytes by evicting content. It returns when it is done, whether or not it succeeded.
type MakeRoom func(ctx context.Context, need int64)

// SetLimits sets the limits and the eviction callback. It may be called while the store is in use, and evicts nothing
// itself.
func (s *Store) SetLimits(l Limits, room MakeRoom) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits, s.reclaim = l, room
}

// SetCacheEviction sets another eviction callback for [Store.ReserveCached] and [Store.PutUnsynced].
func (s *Store) SetCacheEviction(evict MakeRoom) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reclaimCache = evict
}

// A purpose says why a blob is written, which decides what may be evicted for it.
type purpose int

const (
	toKeep purpose = iota
	toCache
)

// QuotaError reports that a write would exceed the quota. It matches api.ErrStorageQuota.
type QuotaError struct{ Need, Used, Quota int64 }

func (e *QuotaError) Error() string {
	return fmt.Sprintf("%v: %d more bytes are needed, and %d of %d are used", api.ErrStorageQuota, e.Need, e.Used, e.Quota)
}

// Is makes errors.Is(err, api.ErrStorageQuota) true.
func (e *QuotaError) Is(target error) bool { return target == api.ErrStorageQuota }

// Usage is a store's disk usage, in bytes.
type Usage struct {
	Blobs int64 // number of blobs
	Bytes int64 // total size of the blobs
	// Staged is the size of incomplete downloads and uploads, including the space reserved for them.
	Staged int64
	Limits
	Free, Disk int64 // free and total bytes of the file system; 0 if unknown. [Scratch] space counts as free.
	Expected   int64 // bytes that other programs are about to write; see [Store.Expect]
}

// Used returns the bytes that count against the quota.
func (u Usage) Used() int64 { return u.Bytes + u.Staged }

// Usage returns the store's disk usage, its limits and the free space.
func (s *Store) Usage() Usage {
	space, _ := s.space() // zero if unknown
	s.mu.Lock()
	defer s.mu.Unlock()
	return Usage{
		Blobs:    s.blobs,
		Bytes:    s.bytes,
		Staged:   s.stagedBytes(),
		Limits:   s.limits,
		Free:     int64(space.Free),
		Disk:     int64(space.Size),
		Expected: s.expectedBytes(int64(space.Free)),
	}
}

// stagedBytes returns the bytes used or reserved by incomplete writes. The caller holds mu.
func (s *Store) stagedBytes() int64 {
	n := s.putting
	for _, size := range s.partialSizes {
		n += size
	}
	for _, r := range s.reserved {
		n += r.size
	}
	if s.uploads != nil {
		n += s.uploads.bytes.Load()
	}
	return n
}

// Want identifies a blob to reserve download space for.
type Want struct {
	Digest digest.Digest
	Size   int64
}

// reservation is the space reserved for one download.
type reservation struct {
	size int64 // bytes reserved for the blob; 0 once its download is complete
	refs int   // number of Reserve calls that still hold this reservation
}

// Reserve reserves space for the missing blobs among wants, and must precede their download. It evicts content if
// needed, and returns api.ErrStorageQuota or api.ErrDiskFull if that is not enough. A completed blob consumes its
// reservation. release frees the rest, and is idempotent. Reserved partial downloads are not garbage-collected.
func (s *Store) Reserve(ctx context.Context, wants []Want) (release func(), err error) {
	return s.reserveFor(ctx, toKeep, wants)
}

// ReserveCached is [Store.Reserve] for blobs that nobody has asked the node to keep.
func (s *Store) ReserveCached(ctx context.Context, wants ...Want) (release func(), err error) {
	return s.reserveFor(ctx, toCache, wants)
}

func (s *Store) reserveFor(ctx context.Context, why purpose, wants []Want) (release func(), err error) {
	missing := wants[:0:0]
	for _, w := range wants {
		if err := checkDigest(w.Digest); err != nil {
			return nil, err
		}
		if have, err := s.Use(w.Digest); err != nil || have != w.Size {
			missing = append(missing, w)
		}
	}
	if err := s.withReclaim(ctx, why, func() error { return s.reserve(missing) }); err != nil {
		return nil, err
	}
	var given bool
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !given {
			given = true
			s.unreserve(missing)
		}
	}, nil
}

// maxReclaims limits the evictions for one write. Other writers may take the space that it has freed.
const maxReclaims = 4

// withReclaim calls try. While that fails for lack of space, it evicts content and retries. Writers take turns, so
// that none evicts for a shortfall that another has just resolved.
func (s *Store) withReclaim(ctx context.Context, why purpose, try func() error) error {
	var full *fullError
	if err := try(); !errors.As(err, &full) {
		return err
	}
	select {
	case s.reclaiming <- struct{}{}:
		defer func() { <-s.reclaiming }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for n, before := 0, int64(-1); ; n++ {
		if err := try(); !errors.As(err, &full) {
			return err
		}
		s.mu.Lock()
		reclaim, stored := s.reclaim, s.bytes
		if why == toCache && s.reclaimCache != nil {
			reclaim = s.reclaimCache
		}
		s.mu.Unlock()
		if reclaim == nil || stored == before || n == maxReclaims {
			s.recordRefusal(full.shortfall)
			return full.err
		}
		before = stored
		reclaim(ctx, full.shortfall)
	}
}

// fullError is a space or quota error with the number of bytes missing.
type fullError struct {
	err       error
	shortfall int64
}

func (e *fullError) Error() string { return e.err.Error() }

// reserve reserves space for wants, or returns a fullError.
func (s *Store) reserve(wants []Want) error {
	s.reclaimScratchFor(wants...)
	s.mu.Lock()
	defer s.mu.Unlock()
	more, largest := s.unreserved(wants)
	if err := s.checkSpace(more, more+s.unwrittenBytes(), largest); err != nil && more > 0 {
		return err
	}
	if s.reserved == nil {
		s.reserved = map[digest.Digest]*reservation{}
	}
	for _, w := range wants {
		r := s.reserved[w.Digest]
		if r == nil {
			r = &reservation{size: w.Size}
			s.reserved[w.Digest] = r
			delete(s.partialSizes, w.Digest)
		}
		r.refs++
	}
	return nil
}

// unreserved returns how many more bytes a reservation for wants takes, and the size of the largest blob that it adds.
// The caller holds mu.
func (s *Store) unreserved(wants []Want) (more, largest int64) {
	for _, w := range wants {
		if s.reserved[w.Digest] == nil {
			more += w.Size - s.partialSizes[w.Digest]
			largest = max(largest, w.Size)
		}
	}
	return more, largest
}

// reclaimScratchFor is [Store.ReclaimScratch] for the space that is not yet reserved for wants.
func (s *Store) reclaimScratchFor(wants ...Want) {
	s.mu.Lock()
	more, _ := s.unreserved(wants)
	s.mu.Unlock()
	s.ReclaimScratch(more)
}

// unreserve drops one reference to the disk space reserved for each blob in wants. The caller holds mu.
func (s *Store) unreserve(wants []Want) {
	for _, w := range wants {
		r := s.reserved[w.Digest]
		if r == nil {
			continue
		}
		if r.refs--; r.refs > 0 {
			continue
		}
		delete(s.reserved, w.Digest)
		if info, err := os.Lstat(s.Partial(w.Digest)); err == nil {
			if s.partialSizes == nil {
				s.partialSizes = map[digest.Digest]int64{}
			}
			s.partialSizes[w.Digest] = onDisk(info)
			stamp(s.Partial(w.Digest))
		}
	}
}

// Fits checks that n more bytes fit, evicting content if needed. It returns api.ErrStorageQuota or api.ErrDiskFull
// otherwise. It reserves nothing.
func (s *Store) Fits(ctx context.Context, n int64) error { return s.fits(ctx, toKeep, Want{Size: n}) }

// fits checks that a blob fits, with the space that is reserved for it.
func (s *Store) fits(ctx context.Context, why purpose, w Want) error {
	return s.withReclaim(ctx, why, func() error {
		s.reclaimScratchFor(w)
		s.mu.Lock()
		defer s.mu.Unlock()
		more := w.Size
		if r := s.reserved[w.Digest]; r != nil {
			more -= r.size
		}
		return s.checkSpace(more, more, w.Size)
	})
}

// acquireSpace atomically reserves n bytes for a blob of at least blobSize, so that concurrent writers cannot
// overcommit. It evicts nothing, and returns a *fullError if they do not fit. Call releaseSpace once the bytes are
// counted elsewhere or discarded.
func (s *Store) acquireSpace(n, blobSize int64) error {
	s.ReclaimScratch(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.checkSpace(n, n, blobSize)
	if err == nil {
		s.putting += n
	}
	return err
}

func (s *Store) releaseSpace(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.putting -= n
}
