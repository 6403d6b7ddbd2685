package blobs

import (
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"
)

// A Lease keeps the blobs and images that one operation needs from being collected, as in containerd. They need not be
// stored yet. Leases end with the process. The methods are safe for concurrent use.
type Lease struct {
	store *Store

	// store.mu guards these fields.
	blobs, images []digest.Digest
	released      bool
}

// NewLease returns an empty lease. The caller must release it.
func (s *Store) NewLease() *Lease { return &Lease{store: s} }

// Add leases blobs, and returns l. Lease a blob before you check that it is stored.
func (l *Lease) Add(blobs ...digest.Digest) *Lease {
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	if !l.released {
		l.blobs = append(l.blobs, blobs...)
		l.store.leasedBlobs.add(blobs, 1)
	}
	return l
}

// AddImage leases the manifest or index root with all that it references, and returns l. The store reads no manifests,
// so the caller of [Store.Collect] follows the references: see [Store.LeasedImages].
func (l *Lease) AddImage(root digest.Digest) *Lease {
	l.Add(root)
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	if !l.released {
		l.images = append(l.images, root)
		l.store.leasedImages.add([]digest.Digest{root}, 1)
	}
	return l
}

// Release ends the lease. It is idempotent.
func (l *Lease) Release() {
	s := l.store
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range l.blobs {
		if _, err := s.Stat(d); err == nil {
			s.touch(d) // a running collection may have missed the reference that the operation added
		}
	}
	s.leasedBlobs.add(l.blobs, -1)
	s.leasedImages.add(l.images, -1)
	l.blobs, l.images, l.released = nil, nil, true
}

// LeasedImages returns the roots of the leased images. Call it after [Store.Cutoff] and before listing the other
// references, because an operation adds its reference and then releases its lease.
func (s *Store) LeasedImages() []digest.Digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.leasedImages))
}

// leaseCounts holds the number of leases on each digest. The zero value is ready to use.
type leaseCounts map[digest.Digest]int

func (c *leaseCounts) add(digests []digest.Digest, n int) {
	if *c == nil {
		*c = leaseCounts{}
	}
	for _, d := range digests {
		if (*c)[d] += n; (*c)[d] == 0 {
			delete(*c, d)
		}
	}
}
