package blobs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/opencontainers/go-digest"
)

const (
	// unsyncedFolder is in the staging directory, because every file in blobs/sha256 is trusted after a crash.
	unsyncedFolder = "unsynced"
	// maxUnsyncedBytes limits what Open must hash after a crash.
	maxUnsyncedBytes = 2 << 30
)

// An unsyncedBlob matches its digest, but may not have reached the disk.
type unsyncedBlob struct {
	size int64

	once sync.Once // a second fsync would not report what the first has lost
	err  error
}

// An unsyncedSet lists the blobs in unsyncedFolder. A blob is added before its file arrives there, and removed after it
// has left, both under Store.mu. The zero value is ready to use.
type unsyncedSet struct {
	mu    sync.Mutex
	blobs map[digest.Digest]*unsyncedBlob
	bytes int64
}

func (u *unsyncedSet) get(d digest.Digest) *unsyncedBlob {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.blobs[d]
}

// add adds d, which must not be in the set.
func (u *unsyncedSet) add(d digest.Digest, size int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.blobs == nil {
		u.blobs = map[digest.Digest]*unsyncedBlob{}
	}
	u.blobs[d], u.bytes = &unsyncedBlob{size: size}, u.bytes+size
}

// remove removes d, which must be in the set.
func (u *unsyncedSet) remove(d digest.Digest) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.bytes -= u.blobs[d].size
	delete(u.blobs, d)
}

// Unsynced returns the blobs that a power failure could lose.
func (s *Store) Unsynced() []digest.Digest {
	s.unsynced.mu.Lock()
	defer s.unsynced.mu.Unlock()
	return slices.Sorted(maps.Keys(s.unsynced.blobs))
}

// FitsUnsynced reports whether size more bytes may stay unsynced now.
func (s *Store) FitsUnsynced(size int64) bool {
	s.unsynced.mu.Lock()
	defer s.unsynced.mu.Unlock()
	return size <= maxUnsyncedBytes-s.unsynced.bytes
}

// UnsyncedDir returns the directory of unsynced blobs, which need not exist.
func (s *Store) UnsyncedDir() string { return filepath.Join(s.staging, unsyncedFolder) }

func (s *Store) unsyncedPath(d digest.Digest) string {
	return filepath.Join(s.UnsyncedDir(), d.Encoded())
}

// AdoptUnsynced commits the finished download of d, whose digest the caller has verified, without waiting for the disk.
// The blob survives the end of the process, but a power failure only after [Store.Sync]. If the blob cannot stay
// unsynced, this is [Store.AdoptHashed].
func (s *Store) AdoptUnsynced(d digest.Digest, size int64) error {
	err := s.moveInUnsynced(s.Partial(d), d, size)
	if errors.Is(err, errMustSync) || errors.Is(err, syscall.EXDEV) {
		return s.AdoptHashed(d, size, d)
	}
	s.requestSync()
	if err != nil {
		return fmt.Errorf("adopting blob %s: %w", d, noSpace(err))
	}
	s.cacheStored(d)
	return nil
}

// PutUnsynced is [Store.Put] for a small blob, with the guarantees of [Store.AdoptUnsynced]. The blob is never synced
// before its records.
func (s *Store) PutUnsynced(ctx context.Context, d digest.Digest, b []byte) error {
	if err := checkDigest(d); err != nil {
		return err
	}
	if s.hasIntact(ctx, d, int64(len(b))) {
		return nil
	}
	err := s.stageUnsynced(ctx, d, b)
	if errors.Is(err, errMustSync) || errors.Is(err, syscall.EXDEV) {
		if err = s.syncRecords(); err == nil {
			return s.Put(ctx, d, int64(len(b)), bytes.NewReader(b))
		}
	}
	if err != nil {
		return fmt.Errorf("storing blob %s: %w", d, noSpace(err))
	}
	s.requestSync()
	s.cacheStored(d)
	return nil
}

func (s *Store) stageUnsynced(ctx context.Context, d digest.Digest, b []byte) error {
	if err := compare(d.Algorithm().FromBytes(b), d); err != nil {
		return err
	}
	if err := s.fits(ctx, toCache, Want{d, int64(len(b))}); err != nil {
		return err
	}
	f, err := s.files.Create(s.putDir())
	if err != nil {
		return err
	}
	w := &putWriter{ctx: ctx, s: s, why: toCache, blob: d, w: f}
	defer w.release()
	_, err = w.Write(b)
	if err = errors.Join(err, f.Close()); err == nil {
		err = s.moveInUnsynced(f.Name(), d, int64(len(b)))
	}
	if err != nil {
		return errors.Join(err, s.discard(f.Name()))
	}
	return nil
}

var errMustSync = errors.New("the blob cannot stay unsynced")

func (s *Store) moveInUnsynced(path string, d digest.Digest, size int64) error {
	if have, ok := sizeOf(path); !ok || have != size || d.Algorithm() != digest.SHA256 {
		return errMustSync
	}
	if err := os.MkdirAll(s.UnsyncedDir(), 0o700); err != nil { // not in Open, which must work on a full disk
		return errMustSync
	}
	stamp(path)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unsynced.get(d) != nil || exists(s.SyncedPath(d)) || !s.FitsUnsynced(size) {
		return errMustSync
	}
	s.touch(d)
	return s.withAccounting(d, func() error {
		s.unsynced.add(d, size)
		return s.files.Rename(path, s.unsyncedPath(d))
	})
}

// pruneUnsynced forgets the unsynced file of d if it is gone, or if a synced one replaces it. The caller holds mu.
func (s *Store) pruneUnsynced(d digest.Digest) {
	switch {
	case s.unsynced.get(d) == nil:
	case !exists(s.unsyncedPath(d)):
		s.unsynced.remove(d)
	case exists(s.SyncedPath(d)):
		_ = s.discard(s.unsyncedPath(d)) // or the next Open does
		s.unsynced.remove(d)
	}
}

// atPath calls use with the path of blob d, and again if a sync has just moved the file.
func atPath[T any](s *Store, d digest.Digest, use func(path string) (T, error)) (T, error) {
	path := s.Path(d)
	v, err := use(path)
	if errors.Is(err, fs.ErrNotExist) && path != s.SyncedPath(d) {
		return use(s.SyncedPath(d))
	}
	return v, err
}

// recoverUnsynced hashes the files that a crash has left unsynced, and deletes those that do not match.
func (s *Store) recoverUnsynced() error {
	entries, err := os.ReadDir(s.UnsyncedDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("listing unsynced blobs: %w", err)
	}
	s.moves.Add(1) // the crash may have come between a move and the sync of the directory
	for _, entry := range entries {
		d := digest.NewDigestFromEncoded(digest.SHA256, entry.Name())
		if checkDigest(d) != nil || !entry.Type().IsRegular() {
			continue
		}
		size, err := verifyFile(d, s.unsyncedPath(d))
		if err != nil || exists(s.SyncedPath(d)) {
			_ = s.discard(s.unsyncedPath(d)) // a file that stays is not served
			continue
		}
		s.unsynced.add(d, size)
		s.requestSync()
	}
	return nil
}

func verifyFile(d digest.Digest, path string) (size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close() // read-only
	return verifyContent(context.Background(), d, f)
}
