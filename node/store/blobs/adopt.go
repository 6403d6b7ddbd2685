package blobs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
)

// Partial returns the path for a partial download of d, or "" if d is invalid. The caller creates the file, fills it
// in any order, and commits it with [Store.Adopt]. The file survives restarts; its content is unverified.
func (s *Store) Partial(d digest.Digest) string {
	if checkDigest(d) != nil {
		return ""
	}
	return filepath.Join(s.fetchDir(), d.Algorithm().String()+"-"+d.Encoded())
}

// Adopt verifies the partial download of d and commits it as a blob. On [ErrDigestMismatch], the file is removed. A
// file shorter than size returns [ErrSizeMismatch] and is kept for resuming. The caller must have stopped writing. A
// size of -1 means unknown.
func (s *Store) Adopt(ctx context.Context, d digest.Digest, size int64) error {
	return s.AdoptFrom(ctx, d, d, size)
}

// AdoptFrom is [Store.Adopt] for content that was written to the partial file of key.
func (s *Store) AdoptFrom(ctx context.Context, key, d digest.Digest, size int64) error {
	return s.adopt(ctx, key, d, size, func(path string) (digest.Digest, error) {
		f, err := os.Open(path)
		if err != nil {
			return "", err
		}
		got, _, err := hash(ctx, d.Algorithm(), f)
		return got, errors.Join(err, f.Close())
	})
}

// AdoptHashed commits the finished download of d as a blob without reading it again. got is the digest that the caller
// computed over every byte while writing the file. See [Store.Adopt] for the errors.
func (s *Store) AdoptHashed(d digest.Digest, size int64, got digest.Digest) error {
	return s.adopt(context.Background(), d, d, size, func(string) (digest.Digest, error) { return got, nil })
}

func (s *Store) adopt(
	ctx context.Context, key, d digest.Digest, size int64, sum func(path string) (digest.Digest, error),
) error {
	if err := checkDigest(d); err != nil {
		return err
	}
	if s.hasComplete(d, size) && s.Check(ctx, d) == nil {
		return errors.Join(s.discard(s.Partial(key)), s.syncName(d))
	}
	err := s.adoptFile(s.Partial(key), d, size, sum)
	if errors.Is(err, fs.ErrNotExist) {
		if s.hasComplete(d, size) { // another caller was faster
			return s.syncName(d)
		}
		return fmt.Errorf("download of %s: %w", d, api.ErrNoBlob)
	}
	if err != nil {
		return fmt.Errorf("adopting blob %s: %w", d, err)
	}
	return nil
}

func (s *Store) adoptFile(path string, d digest.Digest, size int64, sum func(path string) (digest.Digest, error)) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	if err := compareSize(d, info.Size(), size); err != nil {
		if info.Size() < size {
			return err
		}
		return errors.Join(err, s.discard(path))
	}
	got, err := sum(path)
	if err != nil {
		return err
	}
	if err := compare(got, d); err != nil {
		return errors.Join(err, s.discard(path))
	}
	if err := s.commitFile(path, d); err != nil {
		return err
	}
	s.cacheStored(d)
	if err := s.files.SyncDir(s.fetchDir()); err != nil {
		return fmt.Errorf("syncing directory: %w", noSpace(err))
	}
	return nil
}

// commitFile syncs a download or upload and moves it into place. It makes the file read-only last, so that a failed
// move can be retried. A crash before that leaves a complete but writable blob.
func (s *Store) commitFile(path string, d digest.Digest) (err error) {
	f, err := s.files.Edit(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, noSpace(f.Close())) }()
	if err := f.Sync(); err != nil {
		// After a failed fsync, dirty pages may be lost, and a later fsync would not report it.
		return errors.Join(fmt.Errorf("syncing: %w", noSpace(err)), s.discard(path))
	}
	if err := s.commit(path, d); err != nil {
		return err
	}
	if err := filesys.TrySetMode(f, blobMode); err != nil {
		return fmt.Errorf("making read-only: %w", noSpace(err))
	}
	return nil
}
