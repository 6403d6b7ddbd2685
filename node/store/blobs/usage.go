package blobs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/memo"
)

// usage tracks the store's size and which blobs are in use. An unreferenced blob may be about to be referenced: a
// fetch may have three of five layers, or a client may have pushed a layer but not yet the manifest.
//
// Storing a blob or calling [Store.Use] marks the blob as used. Operations take a [Lease] on what they need.
// Marks and leases last only as long as the process; after a restart, only file times count.
//
// The zero value is ready to use.
type usage struct {
	opened  time.Time
	changes memo.Counter

	mu       sync.Mutex // guards these fields; also held while a blob is moved into place or removed
	lastUsed map[digest.Digest]time.Time
	leases   map[*time.Time]struct{} // when each [Store.Lease] began

	leasedBlobs, leasedImages leaseCounts

	blobs, bytes int64 // number and size of complete blobs
	putting      int64 // bytes of disk space reserved for blob writes and uploads in progress
	partialSizes map[digest.Digest]int64
	reserved     map[digest.Digest]*reservation
	limits       Limits
	reclaim      MakeRoom
	reclaimCache MakeRoom
	refused      refusal
	budget       budget
	uploads      *Uploads
}

// Lease protects every blob that is stored or used from now on against garbage collection, until release is called.
// release is idempotent. That includes the blobs of other operations, so prefer [Store.NewLease].
func (s *Store) Lease() (release func()) {
	began := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leases == nil {
		s.leases = map[*time.Time]struct{}{}
	}
	s.leases[&began] = struct{}{}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.leases, &began)
	}
}

// Oldest returns when the oldest active [Store.Lease] began, or the current time if there is none. Blobs used since
// then are safe from garbage collection.
func (s *Store) Oldest() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cutoff(time.Now())
}

// Cutoff returns the time to pass to Collect, which keeps all blobs used since then. It is the given time, or the
// start of the oldest active [Store.Lease] if that is earlier. Call Cutoff before listing the blobs that are needed.
// Otherwise an operation could add a reference and end its lease after the listing, and its blobs would be collected.
func (s *Store) Cutoff(before time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cutoff(before)
}

// cutoff returns the earlier of before and the start of the oldest lease. The caller holds mu.
func (s *Store) cutoff(before time.Time) time.Time {
	for began := range s.leases {
		if began.Before(before) {
			before = *began
		}
	}
	return before
}

// Use returns the size of the blob d, or [api.ErrNoBlob]. It also marks the blob as used, which delays its garbage
// collection.
func (s *Store) Use(d digest.Digest) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size, err := s.Stat(d)
	if err == nil {
		s.touch(d)
	}
	return size, err
}

// touch marks a blob as used now. The caller holds mu.
func (s *Store) touch(d digest.Digest) {
	if s.lastUsed == nil {
		s.lastUsed = map[digest.Digest]time.Time{}
	}
	s.lastUsed[d] = time.Now()
}

// IsIdle reports whether blob d was last used before the given time, and before every active [Store.Lease] began. A
// missing blob is idle, and one in a [Lease] is not.
func (s *Store) IsIdle(d digest.Digest, since time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isIdle(d, s.cutoff(since))
}

// LastUse returns when blob d was last used or written. It returns the zero time if d is unknown.
func (s *Store) LastUse(d digest.Digest) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.lastUsed[d]
	if info, err := os.Lstat(s.Path(d)); err == nil && s.modTime(info).After(at) {
		return s.modTime(info)
	}
	return at
}

// isIdle reports whether a blob's last use and its file's mtime are both earlier than before. The mtime covers blobs
// from earlier runs. The caller holds mu.
func (s *Store) isIdle(d digest.Digest, before time.Time) bool {
	if at, known := s.lastUsed[d]; (known && !at.Before(before)) || s.leasedBlobs[d] > 0 {
		return false
	}
	info, err := os.Lstat(s.Path(d))
	return err != nil || s.modTime(info).Before(before)
}

// modTime returns when a file was written. A time in the future comes from a wrong clock, and would keep the file until
// then, so it is replaced by the time at which the store was opened.
func (s *Store) modTime(info fs.FileInfo) time.Time {
	if info.ModTime().After(time.Now()) {
		return s.opened
	}
	return info.ModTime()
}

// stamp sets a file's mtime by our clock, from which that of a file server or of the kernel may differ.
func stamp(path string) { _ = os.Chtimes(path, time.Time{}, time.Now()) }

// moveIn renames a file into place. It first marks the blob as used, so that a concurrent collection cannot remove it.
func (s *Store) moveIn(path string, d digest.Digest) error {
	stamp(path)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.touch(d)
	return s.withAccounting(d, func() error {
		if s.unsynced.get(d) != nil {
			defer s.moves.Add(1) // a concurrent Sync relies on this file instead
		}
		return s.files.Rename(path, s.SyncedPath(d))
	})
}

// moveOut removes a blob. The caller holds mu.
func (s *Store) moveOut(d digest.Digest) error {
	return s.withAccounting(d, func() error { return s.files.Remove(s.Path(d)) })
}

// withAccounting runs change, and updates the usage counters from the resulting state of d's file. It does so even on
// error, since the change may have happened anyway. The caller holds mu.
func (s *Store) withAccounting(d digest.Digest, change func() error) error {
	before, was := sizeOf(s.Path(d))
	err := change()
	defer s.changes.Add()
	s.pruneUnsynced(d)
	after, is := sizeOf(s.Path(d))
	s.bytes += after - before
	s.budget.small += smallBytes(after) - smallBytes(before)
	if was {
		s.blobs--
	}
	if is {
		s.blobs++
		if r := s.reserved[d]; r != nil {
			r.size = 0 // now counted in s.bytes
		}
		delete(s.partialSizes, d)
	}
	if is && !was {
		for _, added := range s.onAdded {
			added(d, after)
		}
	}
	return err
}

// Version changes when a blob is added or removed, also by another program.
func (s *Store) Version() memo.Version {
	v := memo.Join(s.changes.Version(), memo.OfDir(s.UnsyncedDir()))
	for _, alg := range algorithms {
		v = memo.Join(v, memo.OfDir(s.blobDir(alg)))
	}
	return v
}

// OnAdded adds a callback that runs for each new blob, before the blob can be removed. Add it before storing any blob.
// The callback must not call any Store method but Path.
func (s *Store) OnAdded(added func(d digest.Digest, size int64)) {
	s.onAdded = append(s.onAdded, added)
}

// sizeOf returns the size of a file in bytes. It returns false if it finds no regular file at path.
func sizeOf(path string) (int64, bool) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return 0, false
	}
	return info.Size(), true
}

// scanUsage initializes the usage counters from the disk.
func (s *Store) scanUsage() error {
	s.opened, s.blobs, s.bytes, s.budget.small = time.Now(), 0, 0, 0
	if err := s.Walk(func(_ digest.Digest, size int64) error {
		s.blobs++
		s.bytes += size
		s.budget.small += smallBytes(size)
		return nil
	}); err != nil {
		return err
	}
	s.partialSizes = map[digest.Digest]int64{}
	return s.eachPartial(func(d digest.Digest, info fs.FileInfo) error {
		s.partialSizes[d] = onDisk(info)
		return nil
	})
}

// Collect removes the blobs for which needed returns false, unless they are in a [Lease] or were used since before
// (see Cutoff). It calls gone for each. If dry is set, it removes nothing. It continues after errors, and returns them
// joined.
//
// A crash leaves only complete blobs. After a power failure, removed blobs may reappear.
func (s *Store) Collect(before time.Time, dry bool, needed func(digest.Digest) bool, gone func(d digest.Digest, size int64)) error {
	var errs []error
	changed := map[string]bool{}
	err := s.Walk(func(d digest.Digest, size int64) error {
		if needed(d) {
			return nil
		}
		removed, err := s.collect(d, before, dry)
		if err != nil {
			errs = append(errs, fmt.Errorf("collecting blob %s: %w", d, err))
		}
		if removed {
			changed[filepath.Dir(s.Path(d))] = !dry
			gone(d, size)
		}
		return nil
	})
	errs = append(errs, err)
	for dir, ok := range changed {
		if !ok {
			continue
		}
		if err := s.files.SyncDir(dir); err != nil {
			errs = append(errs, fmt.Errorf("syncing directory: %w", noSpace(err)))
		}
	}
	if !dry {
		s.pruneLastUsed(before)
	}
	return errors.Join(errs...)
}

// collect removes the blob d, unless it was used since the time before or since an active [Store.Lease] began. It
// reports whether it removed the blob or, if dry is true, whether it would have.
func (s *Store) collect(d digest.Digest, before time.Time, dry bool) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isIdle(d, s.cutoff(before)) {
		return false, nil
	}
	if dry {
		return true, nil
	}
	err := s.moveOut(d)
	if errors.Is(err, fs.ErrNotExist) { // somebody deleted it
		return false, nil
	}
	_, still := sizeOf(s.Path(d))
	return !still, noSpace(err)
}

// lastUsedTTL is the minimum time for which a blob's last use is remembered.
const lastUsedTTL = 7 * 24 * time.Hour

// pruneLastUsed forgets the last-use times of blobs that are more than lastUsedTTL older than [Store.Cutoff] of
// before.
func (s *Store) pruneLastUsed(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before = s.cutoff(before).Add(-lastUsedTTL)
	for d, at := range s.lastUsed {
		if at.Before(before) {
			delete(s.lastUsed, d)
		}
	}
}

// CollectPartials removes partial downloads that have no reservation and are unmodified since before, and calls gone
// for each. If dry is set, it removes nothing.
func (s *Store) CollectPartials(before time.Time, dry bool, gone func(d digest.Digest, size int64)) error {
	var errs []error
	changed := false
	err := s.eachPartial(func(d digest.Digest, info fs.FileInfo) error {
		removed, err := s.collectPartial(d, info, before, dry)
		if err != nil {
			errs = append(errs, err)
		}
		if removed {
			changed = changed || !dry
			gone(d, onDisk(info))
		}
		return nil
	})
	errs = append(errs, err)
	if changed {
		if err := s.files.SyncDir(s.fetchDir()); err != nil {
			errs = append(errs, fmt.Errorf("syncing directory: %w", noSpace(err)))
		}
	}
	return errors.Join(errs...)
}

// CollectUploads removes uploads that have been idle since before, and calls gone for each. If dry is set, it removes
// nothing.
func (s *Store) CollectUploads(before time.Time, dry bool, gone func(id string, size int64)) error {
	s.mu.Lock()
	u := s.uploads
	s.mu.Unlock()
	if u == nil {
		return nil
	}
	return u.collect(before, dry, gone)
}

func (s *Store) collectPartial(d digest.Digest, info fs.FileInfo, before time.Time, dry bool) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reserved[d] != nil || !s.modTime(info).Before(before) {
		return false, nil
	}
	if dry {
		return true, nil
	}
	if err := s.discard(s.Partial(d)); err != nil {
		return false, err
	}
	delete(s.partialSizes, d)
	return true, nil
}

// DropPartial removes the partial download of d, unless a reservation shows that it is in progress.
func (s *Store) DropPartial(d digest.Digest) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reserved[d] != nil || checkDigest(d) != nil {
		return nil
	}
	delete(s.partialSizes, d)
	return s.discard(s.Partial(d))
}

// eachPartial calls fn for each partial download.
func (s *Store) eachPartial(fn func(d digest.Digest, info fs.FileInfo) error) error {
	entries, err := os.ReadDir(s.fetchDir())
	if err != nil {
		return fmt.Errorf("listing downloads: %w", err)
	}
	for _, entry := range entries {
		d := partialDigest(entry.Name())
		info, err := entry.Info()
		if err != nil || checkDigest(d) != nil || !info.Mode().IsRegular() {
			continue
		}
		if err := fn(d, info); err != nil {
			return err
		}
	}
	return nil
}

// SizeOf returns the disk usage of the files below dir, except in directories for which skip returns true. It follows
// links, and ignores files that it may not read or that are deleted concurrently.
func SizeOf(dir string, skip func(path string) bool) (sum int64, err error) {
	err = filesys.WalkTree(dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrPermission):
			return nil
		case err != nil:
			return err
		case skip(path):
			return fs.SkipDir
		case !e.Type().IsRegular():
			return nil
		}
		info, err := e.Info()
		if err == nil {
			sum += onDisk(info)
		}
		return err
	})
	return sum, err
}
