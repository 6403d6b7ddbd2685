package blobs

import (
	"context"
	"errors"
	"fmt"
	stdhash "hash"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"syscall"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
)

// blobMode makes complete blobs read-only.
const blobMode = 0o400

// Put stores r's content as the blob d. It returns [ErrDigestMismatch] or [ErrSizeMismatch] for other content, and
// stops reading once size is exceeded. A size of -1 means unknown; the caller must then limit r. If the blob is
// already stored and intact, r is not read. Put uses the space that is reserved for d.
func (s *Store) Put(ctx context.Context, d digest.Digest, size int64, r io.Reader) error {
	return s.put(ctx, d, size, r, nil)
}

func (s *Store) put(ctx context.Context, d digest.Digest, size int64, r io.Reader, link *partialLink) error {
	if err := checkDigest(d); err != nil {
		return err
	}
	if s.hasIntact(ctx, d, size) {
		return s.syncName(d)
	}
	if size >= 0 && size < math.MaxInt64 {
		if err := s.fits(ctx, toKeep, Want{d, size}); err != nil { // fail before evicting anything for a partial blob
			return fmt.Errorf("storing blob %s: %w", d, err)
		}
		r = io.LimitReader(r, size+1) // the extra byte detects oversized content
	}
	_, _, err := s.stage(ctx, d.Algorithm(), d, r, link, func(got digest.Digest, n int64) error {
		if err := compareSize(d, n, size); err != nil {
			return err
		}
		return compare(got, d)
	})
	if err != nil {
		return fmt.Errorf("storing blob %s: %w", d, err)
	}
	return nil
}

// hasComplete reports whether the blob exists with the expected size, and marks it as used. A blob of another size is
// damaged and may be replaced.
func (s *Store) hasComplete(d digest.Digest, size int64) bool {
	have, err := s.Use(d)
	return err == nil && (size < 0 || size == have)
}

// Ingest stores r's content and returns its digest and size. The caller must limit r.
func (s *Store) Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	l := s.NewLease()
	defer l.Release()
	return l.Ingest(ctx, alg, r)
}

// Ingest is [Store.Ingest], and leases the blob before it is stored.
func (l *Lease) Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	s := l.store
	if err := checkAlgorithm(alg); err != nil {
		return "", 0, err
	}
	d, n, err := s.stage(ctx, alg, "", r, nil, func(d digest.Digest, _ int64) error {
		l.Add(d)
		_ = s.CheckCached(ctx, d, nil) // so that the Monitor learns of a damaged file that this one replaces
		return nil
	})
	if err != nil {
		return "", 0, fmt.Errorf("storing blob: %w", err)
	}
	return d, n, nil
}

// stage copies r to a temporary file, and stores that file as a blob if check accepts its digest and size. It returns
// both. The temporary file is removed on error, or by Open after a crash. expected may be "".
func (s *Store) stage(
	ctx context.Context, alg digest.Algorithm, expected digest.Digest, r io.Reader, link *partialLink,
	check func(digest.Digest, int64) error,
) (digest.Digest, int64, error) {
	f, err := s.files.Create(s.putDir())
	if err != nil {
		return "", 0, fmt.Errorf("making staging file: %w", noSpace(err))
	}
	w := &putWriter{ctx: ctx, s: s, blob: expected, w: &linkingWriter{file: f, link: link}}
	defer w.release()
	h := s.hashes.New(alg)
	d, n, err := fill(ctx, f, alg, h, io.TeeReader(r, w), check)
	if err == nil {
		err = s.commit(f.Name(), d)
	}
	if err != nil {
		return "", 0, errors.Join(err, s.discard(f.Name()))
	}
	s.hashes.Stored(d, h)
	s.cacheStored(d)
	return d, n, nil
}

// fill reads r to the end and returns the digest and size of its content, if check accepts them. r must copy what it
// reads into f, as an io.TeeReader does. On success, fill syncs f and makes it read-only. It always closes f.
func fill(
	ctx context.Context, f file, alg digest.Algorithm, h stdhash.Hash, r io.Reader,
	check func(digest.Digest, int64) error,
) (d digest.Digest, n int64, err error) {
	defer func() { err = errors.Join(err, noSpace(f.Close())) }()
	d, n, err = hashBy(ctx, alg, h, r)
	if err != nil {
		return "", 0, noSpace(err)
	}
	if err := check(d, n); err != nil {
		return "", 0, err
	}
	return d, n, finish(f)
}

// finish makes a file read-only and its content durable.
func finish(f file) error {
	if err := filesys.TrySetMode(f, blobMode); err != nil {
		return fmt.Errorf("making read-only: %w", noSpace(err))
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("syncing: %w", noSpace(err))
	}
	return nil
}

// commit atomically renames a finished file into place, and syncs the directory.
func (s *Store) commit(path string, d digest.Digest) error {
	err := s.moveIn(path, d)
	if errors.Is(err, syscall.EXDEV) {
		err = s.copyIn(path, d)
	}
	if err != nil {
		return fmt.Errorf("moving into place: %w", noSpace(err))
	}
	return s.syncName(d)
}

// syncName makes the stored blob d durable. This is needed even for an existing blob, which may be unsynced, or which a
// concurrent caller may have just renamed.
func (s *Store) syncName(d digest.Digest) error {
	if s.unsynced.get(d) != nil {
		if err := s.syncRecords(); err != nil {
			return err
		}
	}
	if err := s.syncContent(d); err != nil {
		return err
	}
	if err := s.files.SyncDir(filepath.Dir(s.SyncedPath(d))); err != nil {
		return fmt.Errorf("syncing directory: %w", noSpace(err))
	}
	return nil
}

// discard removes a staged file, which may have been renamed already.
func (s *Store) discard(path string) error {
	if err := s.files.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing staged file: %w", err)
	}
	return nil
}
