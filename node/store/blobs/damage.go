package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"
)

const (
	// verifiedTTL is how long [Store.CheckCached] trusts an earlier check of a blob's digest, instead of hashing the
	// blob again.
	verifiedTTL = time.Hour
	// minCachedSize is the size in bytes of the smallest blob whose digest check is cached. Smaller blobs are cheap to
	// hash again.
	minCachedSize = 1 << 20
	maxVerified   = 4096
)

// A Monitor schedules checks of blobs and repairs damaged ones. Its methods must not wait for either.
type Monitor interface {
	// Sending is called when the blob d starts being served to a registry client without being hashed. done is called
	// when the transfer ends.
	Sending(d digest.Digest, client string) (done func())
	// CheckLater schedules a background check that the blob d still matches its digest.
	CheckLater(d digest.Digest)
	// Damaged is called after a corrupt blob was removed from the store.
	Damaged(d digest.Digest)
}

type noMonitor struct{}

func (noMonitor) Sending(digest.Digest, string) func() { return func() {} }
func (noMonitor) CheckLater(digest.Digest)             {}
func (noMonitor) Damaged(digest.Digest)                {}

// SetMonitor sets the store's Monitor. Call it before the store is used concurrently.
func (s *Store) SetMonitor(m Monitor) { s.monitor = m }

// Sending notifies the Monitor that a blob is being served to a registry client without verification. Call done when
// the transfer ends.
func (s *Store) Sending(d digest.Digest, client string) (done func()) {
	s.verified.Delete(d)
	return s.monitor.Sending(d, client)
}

// CheckLater asks the Monitor to check a blob in the background. It is cheap enough to call for every unhashed read.
func (s *Store) CheckLater(d digest.Digest) {
	s.verified.Delete(d)
	s.monitor.CheckLater(d)
}

// Check verifies a stored blob against its digest. If it does not match, or the disk cannot read it, Check removes the
// blob from the store and returns [ErrDigestMismatch]. The file is kept as a partial download, so that a repair can
// reuse its intact pieces.
func (s *Store) Check(ctx context.Context, d digest.Digest) error {
	return s.CheckPaced(ctx, d, nil)
}

// CheckCached verifies a stored blob against its digest, as [Store.CheckPaced] does. It skips the check for a large
// blob that was hashed in the last hour and has been neither modified nor served since.
func (s *Store) CheckCached(ctx context.Context, d digest.Digest, pace func(n int)) error {
	if v, ok := s.verified.Get(d); ok && time.Since(v.at) < verifiedTTL {
		if ctime, ok := changeTime(s.Path(d)); ok && ctime.Equal(v.ctime) {
			return nil
		}
	}
	return s.CheckPaced(ctx, d, pace)
}

// CheckPaced is [Store.Check] that calls pace after each read of n bytes. pace may sleep, or be nil.
func (s *Store) CheckPaced(ctx context.Context, d digest.Digest, pace func(n int)) error {
	f, err := s.Open(d)
	if err != nil {
		return err
	}
	defer f.Close()
	ctime, _ := changeTime(f.Name())
	size, err := verifyContent(ctx, d, pacedReader{f, pace})
	if err == nil {
		s.cacheVerified(d, size, ctime)
	}
	if !errors.Is(err, ErrDigestMismatch) {
		return err
	}
	s.verified.Delete(d)
	moved, moveErr := s.setAside(d, f)
	if moveErr != nil {
		return fmt.Errorf("%w; setting it aside: %w", err, moveErr)
	}
	if moved {
		s.monitor.Damaged(d)
	}
	return err
}

// verifyContent checks that r's content has the digest d, and returns its size. An I/O error that recurs on retry is
// taken for a bad disk sector, and is reported as a digest mismatch.
func verifyContent(ctx context.Context, d digest.Digest, r io.ReaderAt) (int64, error) {
	for retried := false; ; retried = true {
		got, size, err := hash(ctx, d.Algorithm(), io.NewSectionReader(r, 0, math.MaxInt64))
		switch {
		case err == nil:
			return size, compare(got, d)
		case !errors.Is(err, syscall.EIO):
			return 0, fmt.Errorf("verifying blob %s: %w", d, err)
		case retried:
			return 0, fmt.Errorf("%w: %s: %w", ErrDigestMismatch, d, err)
		}
	}
}

// setAside turns the damaged file of blob d into a partial download, or deletes it if it cannot become one. moved is
// false if the file was replaced or removed since it was opened. Nothing is synced: if a power cut undoes the move, a
// later check finds the damage.
func (s *Store) setAside(d digest.Digest, damaged *os.File) (moved bool, err error) {
	info, err := damaged.Stat()
	if err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if current, err := os.Stat(s.Path(d)); errors.Is(err, fs.ErrNotExist) || (err == nil && !os.SameFile(info, current)) {
		return false, nil
	}
	if exists(s.Partial(d)) || damaged.Chmod(0o600) != nil {
		return true, s.moveOut(d) // a download is under way, or none could write to this file
	}
	err = s.withAccounting(d, func() error { return s.files.Rename(s.Path(d), s.Partial(d)) })
	if errors.Is(err, syscall.EXDEV) {
		return true, s.moveOut(d)
	}
	if err != nil {
		return false, err
	}
	if s.reserved[d] == nil {
		s.partialSizes[d] = onDisk(info)
	}
	now := time.Now()
	_ = os.Chtimes(s.Partial(d), now, now) // on failure, the file is merely collected sooner
	return true, nil
}

// hasIntact reports whether a blob is stored with the right size and content. It deletes a damaged copy, since the
// caller is about to store the blob again.
func (s *Store) hasIntact(ctx context.Context, d digest.Digest, size int64) bool {
	have, err := s.Use(d)
	if err == nil {
		err = s.syncContent(d) // first, so that no failed sync deletes the blob after the check
	}
	if err == nil {
		err = s.Check(ctx, d)
	}
	if errors.Is(err, ErrDigestMismatch) {
		_ = s.DropPartial(d) // on failure, garbage collection removes it
	}
	return err == nil && (size < 0 || size == have)
}

// A verification records when a blob's file was found to match its digest (at), and the file's ctime at that moment.
type verification struct{ at, ctime time.Time }

func (s *Store) cacheVerified(d digest.Digest, size int64, ctime time.Time) {
	if size >= minCachedSize {
		s.verified.Set(d, verification{at: time.Now(), ctime: ctime})
	}
}

// cacheStored marks the newly stored blob d as verified, so that [Store.CheckCached] need not hash it again.
func (s *Store) cacheStored(d digest.Digest) {
	size, _ := sizeOf(s.Path(d))
	ctime, _ := changeTime(s.Path(d))
	s.cacheVerified(d, size, ctime)
}

type pacedReader struct {
	r    io.ReaderAt
	pace func(n int)
}

func (p pacedReader) ReadAt(b []byte, off int64) (int, error) {
	n, err := p.r.ReadAt(b, off)
	if p.pace != nil {
		p.pace(n)
	}
	return n, err
}
