package blobs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
)

var algorithms = []digest.Algorithm{digest.SHA256, digest.SHA512}

// Store is a directory of blobs. Its methods are safe for concurrent use.
type Store struct {
	onAdded []func(d digest.Digest, size int64) // called when a blob is added to the store

	monitor  Monitor
	verified *lru.LRU[digest.Digest, verification]

	dir     string
	staging string // directory of unfinished downloads and uploads
	files   fileSystem
	hashes  Hashes
	spaceOf func(dir string) (filesys.Space, error)
	scratch *ScratchSet

	reclaiming chan struct{} // semaphore: one writer evicts at a time
	usage

	unsynced     unsyncedSet
	syncRecords  func() error
	syncRequests chan struct{}
	// moves counts the unsynced blobs that were moved into place, and syncedMoves those whose new name is durable.
	moves, syncedMoves atomic.Int64
}

// Open opens or creates the store in dir. It removes torn writes and keeps partial downloads. The caller must hold the
// data directory's lock, or Open would remove files that another process is still writing.
func Open(dir string) (*Store, error) { return OpenBeside(dir, new(ScratchSet)) }

// OpenBeside is [Open] for one of several stores, each of which may reclaim the scratch space of the others.
func OpenBeside(dir string, scratch *ScratchSet) (*Store, error) {
	return open(dir, osFileSystem{}, scratch)
}

// storeAt returns a Store without touching the disk.
func storeAt(dir string, fsys fileSystem, scratch *ScratchSet) *Store {
	return &Store{
		dir:      dir,
		staging:  filepath.Join(dir, "staging"),
		files:    fsys,
		spaceOf:  filesys.SpaceOf,
		scratch:  scratch,
		hashes:   digestsOnly{},
		monitor:  noMonitor{},
		verified: lru.New[digest.Digest, verification](maxVerified),

		reclaiming:   make(chan struct{}, 1),
		syncRecords:  func() error { return nil },
		syncRequests: make(chan struct{}, 1),
	}
}

func open(dir string, fsys fileSystem, scratch *ScratchSet) (*Store, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("opening blobs: %w", err)
	}
	s := storeAt(dir, fsys, scratch)
	err = s.makeDirs(dir, filepath.Join(dir, "blobs"), s.blobDir(digest.SHA256), s.blobDir(digest.SHA512))
	if err != nil {
		return nil, fmt.Errorf("opening blobs: %w", err)
	}
	if err := s.openStaging(); err != nil {
		return nil, fmt.Errorf("opening blobs: %w", err)
	}
	if err := s.recoverUnsynced(); err != nil {
		return nil, fmt.Errorf("opening blobs: %w", err)
	}
	if err := s.clean(); err != nil {
		return nil, fmt.Errorf("opening blobs: removing torn writes: %w", err)
	}
	if err := s.scanUsage(); err != nil {
		return nil, fmt.Errorf("opening blobs: %w", err)
	}
	return s, nil
}

// clean removes the leftovers of interrupted Put and Ingest calls, and partial downloads of blobs that are already
// stored.
func (s *Store) clean() error {
	for _, alg := range algorithms {
		if err := filesys.ClearDir(s.copyDir(alg)); err != nil {
			return err
		}
	}
	torn, err := os.ReadDir(s.putDir())
	if err != nil {
		return err
	}
	for _, entry := range torn {
		if err := s.discard(filepath.Join(s.putDir(), entry.Name())); err != nil {
			return err
		}
	}
	downloads, err := os.ReadDir(s.fetchDir())
	if err != nil {
		return err
	}
	for _, entry := range downloads {
		d := partialDigest(entry.Name())
		if _, err := s.Stat(d); err != nil {
			continue
		}
		if err := s.discard(s.Partial(d)); err != nil {
			return err
		}
	}
	return nil
}

// partialDigest returns the digest in a partial download's file name.
func partialDigest(name string) digest.Digest {
	return digest.Digest(strings.Replace(name, "-", ":", 1))
}

// Path returns the path of a blob, which need not exist, or "" if d is invalid. Do not modify the file: it was
// verified and is being served. The file of an unsynced blob can move to [Store.SyncedPath] at any time.
func (s *Store) Path(d digest.Digest) string {
	if s.unsynced.get(d) != nil {
		return s.unsyncedPath(d)
	}
	return s.SyncedPath(d)
}

// SyncedPath returns the path that a blob has once it is durable, or "" if d is invalid.
func (s *Store) SyncedPath(d digest.Digest) string {
	if checkDigest(d) != nil {
		return ""
	}
	return filepath.Join(s.dir, "blobs", d.Algorithm().String(), d.Encoded())
}

// Stat returns the size of a blob in bytes, or [api.ErrNoBlob].
func (s *Store) Stat(d digest.Digest) (int64, error) {
	if err := checkDigest(d); err != nil {
		return 0, err
	}
	info, err := atPath(s, d, os.Lstat)
	switch {
	case errors.Is(err, fs.ErrNotExist) || (err == nil && !info.Mode().IsRegular()):
		return 0, fmt.Errorf("%s: %w", d, api.ErrNoBlob)
	case err != nil:
		return 0, fmt.Errorf("finding blob %s: %w", d, err)
	}
	return info.Size(), nil
}

// Open opens a blob for reading, or returns [api.ErrNoBlob]. The file stays readable if the blob is deleted.
func (s *Store) Open(d digest.Digest) (*os.File, error) {
	if err := checkDigest(d); err != nil {
		return nil, err
	}
	f, err := atPath(s, d, os.Open)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", d, api.ErrNoBlob)
	}
	if err != nil {
		return nil, fmt.Errorf("opening blob %s: %w", d, err)
	}
	return f, nil
}

// Delete removes a blob even if it is in use, or returns [api.ErrNoBlob].
func (s *Store) Delete(d digest.Digest) error {
	if err := checkDigest(d); err != nil {
		return err
	}
	s.mu.Lock()
	path := s.Path(d)
	err := s.moveOut(d)
	s.mu.Unlock()
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", d, api.ErrNoBlob)
	}
	if err == nil {
		err = s.files.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return fmt.Errorf("deleting blob %s: %w", d, noSpace(err))
	}
	return nil
}

// Walk calls fn for each blob in digest order, and stops at fn's first error, which it returns unwrapped. Blobs added
// or removed concurrently may or may not be seen. Other files are skipped.
func (s *Store) Walk(fn func(d digest.Digest, size int64) error) error {
	all := s.Unsynced() // first, because they may be moving into the directories
	for _, alg := range algorithms {
		entries, err := os.ReadDir(s.blobDir(alg))
		if err != nil {
			return fmt.Errorf("listing blobs: %w", err)
		}
		for _, entry := range entries {
			all = append(all, digest.NewDigestFromEncoded(alg, entry.Name()))
		}
	}
	slices.Sort(all)
	for _, d := range slices.Compact(all) {
		size, err := s.Stat(d)
		if errors.Is(err, api.ErrNoBlob) || errors.Is(err, ErrBadDigest) {
			continue
		}
		if err != nil {
			return err
		}
		if err := fn(d, size); err != nil {
			return err
		}
	}
	return nil
}

// Verify reads a whole blob and compares its digest. A blob that does not
// match any more, [ErrDigestMismatch], is left for the caller to delete.
func (s *Store) Verify(ctx context.Context, d digest.Digest) error {
	f, err := s.Open(d)
	if err != nil {
		return err
	}
	got, _, err := hash(ctx, d.Algorithm(), f)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("verifying blob %s: %w", d, err)
	}
	return compare(got, d)
}
