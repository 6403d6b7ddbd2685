package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// Badger appends every version of a record, and finds stale ones only when it compacts tables. It compacts after 80 MB
// of keys, which with large values can mean gigabytes and months. The store therefore forces a compaction whenever the
// database has grown enough.

const (
	// The database is compacted once it has grown by both compactMinGrowth bytes and 1/compactGrowthDivisor of its
	// size.
	compactMinGrowth     = 4 << 20
	compactGrowthDivisor = 4
	// gcDiscardRatio is the fraction of a value log that must be stale before it is rewritten.
	gcDiscardRatio = 0.3
	// Deleted logs must free their space, because they count against a disk budget. So the database is also compacted
	// once they amount to both compactMinGrowth bytes and 1/compactDeletedDivisor of its size, with a lower ratio.
	compactDeletedDivisor = 32
	deletedDiscardRatio   = 0.05
	// compactInterval is how often the database size is checked.
	compactInterval = 10 * time.Minute
	// idleWaitTimeout is how long reopen waits for the database to become idle.
	idleWaitTimeout = 10 * time.Second
)

// Run periodically verifies and compacts the database, and regrows the file that reserves disk space, until ctx is
// done. It returns [ErrCorrupt] as soon as any call finds damage.
func (s *Store) Run(ctx context.Context) error {
	next := time.NewTimer(time.Minute) // compact soon after start: another version may have left garbage
	defer next.Stop()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	verify := time.NewTimer(s.verifyInterval())
	defer verify.Stop()
	backlog := time.NewTimer(backlogInterval)
	defer backlog.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.failed:
			return s.damage
		case <-verify.C:
			verify.Reset(s.verifyInterval())
			if err := s.Verify(); err != nil {
				s.log.Warn("cannot verify the database", "err", err)
			}
			s.discardSetAside()
			continue
		case <-ticker.C:
			ticker.Reset(time.Minute)
			s.refillReserve()
			if !s.hasDeletedMuch() {
				continue
			}
		case <-backlog.C:
			backlog.Reset(backlogInterval)
			if !s.hasBacklog() {
				continue
			}
		case <-next.C:
		}
		next.Reset(compactInterval)
		if err := s.Reclaim(ctx); err != nil {
			s.log.Warn("cannot compact the database", "err", err)
			backlog.Reset(compactInterval)
			if s.db.IsClosed() {
				next.Reset(time.Second)
			}
		}
	}
}

// refillReserve regrows the space reserved for a full disk, and logs any failure.
func (s *Store) refillReserve() {
	if err := s.disk.refill(); err != nil {
		s.log.Warn("cannot reserve emergency disk space", "err", err)
	}
}

// Reclaim compacts the database if, since the last compaction, it has grown by both compactMinGrowth bytes and
// 1/compactGrowthDivisor of its size, many logs were deleted, or new tables have piled up. Run calls it every ten
// minutes.
func (s *Store) Reclaim(ctx context.Context) error {
	if s.db.IsClosed() { // the previous reopen failed
		if err := s.reopen(ctx); err != nil {
			return err
		}
		if s.db.IsClosed() {
			return ErrClosed
		}
	}
	records := s.disk.records()
	size, err := dirUsage(records)
	deleted, discardRatio := s.hasDeletedMuch(), gcDiscardRatio
	hasGrown := size-s.compactedSize >= max(compactMinGrowth, s.compactedSize/compactGrowthDivisor)
	if err != nil || (!deleted && !hasGrown && !s.hasBacklog()) {
		return err
	}
	// Compaction needs space for a second copy of the tables, and for part of one value log.
	if err := s.disk.checkSpaceFor(min(size, s.disk.tableBytes()+valueLogSize)); err != nil {
		return err
	}
	if err := s.Verify(); err != nil { // a compaction would hide the damage
		return err
	}
	if deleted {
		discardRatio = deletedDiscardRatio
		s.deletedBytes.Store(0)
	}
	if deleted || s.compactedSize > 0 ||
		slices.ContainsFunc(s.db.Tables(), func(t badger.TableInfo) bool { return t.Level == 0 }) {
		if err := s.reopen(ctx); err != nil { // unnecessary if just opened after a clean shutdown
			return err
		}
	}
	if err := s.db.Flatten(1); err != nil {
		return fmt.Errorf("merging tables: %w", err)
	}
	for ctx.Err() == nil {
		err := s.db.RunValueLogGC(discardRatio)
		if errors.Is(err, badger.ErrNoRewrite) || errors.Is(err, badger.ErrRejected) {
			break
		}
		if err != nil {
			return fmt.Errorf("rewriting a value log: %w", err)
		}
	}
	releaseMemtables()
	s.compactedSize, err = dirUsage(records)
	s.log.Debug("compacted the database", "size", s.compactedSize, "was", size)
	return err
}

// hasDeletedMuch reports whether enough logs were deleted to justify a compaction.
func (s *Store) hasDeletedMuch() bool {
	return s.deletedBytes.Load() >= max(compactMinGrowth, s.compactedSize/compactDeletedDivisor)
}

// reopen closes and reopens the database while it is idle. This makes Badger compact its memtable and newest tables
// and start a new value log; otherwise it never collects their stale data. Concurrent calls block for a few tenths of
// a second.
func (s *Store) reopen(ctx context.Context) error {
	for until := time.Now().Add(idleWaitTimeout); !s.useMu.TryLock(); { // Lock would block new readers behind a slow one
		if time.Now().After(until) || ctx.Err() != nil {
			return nil // try again at the next compaction
		}
		time.Sleep(time.Millisecond)
	}
	defer s.useMu.Unlock()
	if s.closed {
		return ErrClosed
	}
	if !s.db.IsClosed() || s.closing != nil {
		if err := s.disk.checkWritable(); err != nil { // Badger could neither close nor open
			return err
		}
		if err := s.closeDB(); s.closing != nil {
			return err
		} else if err != nil {
			s.log.Warn("cannot close the database properly", "err", err)
		}
	}
	releaseMemtables()
	s.disk.tight = s.disk.isTight()
	db, err := s.openRecords()
	if err != nil {
		return err
	}
	s.db = db
	return nil
}

// releaseMemtables returns the memory of closed memtables to the system. The runtime would keep it for a long time, or
// clear it for the next memtable, which makes all of it resident while it is still empty.
func releaseMemtables() { debug.FreeOSMemory() }

// openRecords opens Badger. Whether it compacts in the background is fixed until the next reopen.
func (s *Store) openRecords() (*badger.DB, error) {
	if err := removeEmptyFiles(s.disk.records()); err != nil {
		return nil, fmt.Errorf("opening records: %w", err)
	}
	options := badgerOptions(s.disk.records(), s.log).WithLogger(valueWatcher{badgerLog{s.log}, s})
	db, err := badger.Open(s.profile.apply(options, s.disk.tableBytes(), s.disk.tight))
	if err != nil {
		return nil, fmt.Errorf("opening records: %w", err)
	}
	return db, nil
}

// dirUsage returns the disk usage of the files in dir, in bytes.
func dirUsage(dir string) (int64, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return 0, fmt.Errorf("measuring the database: %w", err)
	}
	size := int64(0)
	for _, f := range files {
		info, err := f.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed meanwhile
		}
		if err != nil {
			return 0, fmt.Errorf("measuring the database: %w", err)
		}
		size += onDisk(info)
	}
	return size, nil
}
