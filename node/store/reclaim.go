package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// Badger writes every version of a record anew, and finds out which of them are stale
// when it merges tables. It does so after 80 MB of keys, which with large values are
// gigabytes, and months. So the database is put in order here whenever it has grown.

const (
	// compactMinGrowth is the growth in bytes from which on the database is put in order, and
	// compactGrowthDivisor the same as a part of what it has.
	compactMinGrowth     = 4 << 20
	compactGrowthDivisor = 4
	// gcDiscardRatio is the part of a value log that must be stale for the rest to be
	// written anew.
	gcDiscardRatio = 0.3
	// compactInterval is how often the size is looked at.
	compactInterval = 10 * time.Minute
	// idleWaitTimeout is how long a moment is waited for when nobody reads or writes.
	idleWaitTimeout = 10 * time.Second
)

// Run gives back the room of what was replaced and deleted, and keeps some for a full
// disk, until ctx ends.
func (s *Store) Run(ctx context.Context) error {
	next := time.NewTimer(time.Minute) // what another version left is put in order soon
	defer next.Stop()
	look := time.NewTicker(time.Second)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-look.C:
			look.Reset(time.Minute)
			s.refillReserve()
			continue
		case <-next.C:
		}
		next.Reset(compactInterval)
		if err := s.reclaim(ctx); err != nil {
			s.log.Warn("cannot compact the database", "err", err)
			if s.db.IsClosed() {
				next.Reset(time.Second)
			}
		}
	}
}

// refillReserve has the room grow again that is kept for a full disk.
func (s *Store) refillReserve() {
	if err := s.disk.refill(); err != nil {
		s.log.Warn("cannot reserve room for a full disk", "err", err)
	}
}

// Reclaim does what Run does every ten minutes.
func (s *Store) Reclaim(ctx context.Context) error { return s.reclaim(ctx) }

// reclaim puts the database in order if it has grown by enough.
func (s *Store) reclaim(ctx context.Context) error {
	if s.db.IsClosed() { // the last time it could not be opened again
		if err := s.reopen(ctx); err != nil {
			return err
		}
		if s.db.IsClosed() {
			return ErrClosed
		}
	}
	records := s.disk.records()
	size, err := dirUsage(records)
	if err != nil || size-s.compactedSize < max(compactMinGrowth, s.compactedSize/compactGrowthDivisor) {
		return err
	}
	// Tables are there twice while they are merged, and then a part of one value log.
	if err := s.disk.checkSpaceFor(min(size, s.disk.tableBytes()+valueLogSize)); err != nil {
		return err
	}
	if s.compactedSize > 0 || slices.ContainsFunc(s.db.Tables(), func(t badger.TableInfo) bool { return t.Level == 0 }) {
		if err := s.reopen(ctx); err != nil { // else it was opened just now, and closed in order before
			return err
		}
	}
	if err := s.db.Flatten(1); err != nil {
		return fmt.Errorf("merging tables: %w", err)
	}
	for ctx.Err() == nil {
		err := s.db.RunValueLogGC(gcDiscardRatio)
		if errors.Is(err, badger.ErrNoRewrite) || errors.Is(err, badger.ErrRejected) {
			break
		}
		if err != nil {
			return fmt.Errorf("rewriting a value log: %w", err)
		}
	}
	debug.FreeOSMemory() // of the tables that were in memory; the runtime would keep it for long
	s.compactedSize, err = dirUsage(records)
	s.log.Debug("database is put in order", "size", s.compactedSize, "was", size)
	return err
}

// reopen closes and opens the database between two calls, by which Badger merges the
// newest tables, that in memory too, and ends the value log that it writes to: it does not
// look for what is stale in those. Who calls meanwhile waits for some tenths of a second.
func (s *Store) reopen(ctx context.Context) error {
	for until := time.Now().Add(idleWaitTimeout); !s.useMu.TryLock(); { // Lock would hold up whoever comes after a long reader
		if time.Now().After(until) || ctx.Err() != nil {
			return nil // another time
		}
		time.Sleep(time.Millisecond)
	}
	defer s.useMu.Unlock()
	if s.closed {
		return ErrClosed
	}
	if !s.db.IsClosed() || s.closing != nil {
		if err := s.disk.checkWritable(); err != nil { // it would neither close nor open
			return err
		}
		if err := s.closeDB(); s.closing != nil {
			return err
		} else if err != nil {
			s.log.Warn("cannot close the database properly", "err", err)
		}
	}
	s.disk.tight = s.disk.isTight()
	db, err := s.openRecords()
	if err != nil {
		return err
	}
	s.db = db
	return nil
}

// openRecords opens the database. Where there is little room no tables are merged until
// it is put in order.
func (s *Store) openRecords() (*badger.DB, error) {
	if err := removeEmptyFiles(s.disk.records()); err != nil {
		return nil, fmt.Errorf("opening records: %w", err)
	}
	options := badgerOptions(s.disk.records(), s.log)
	if s.disk.tight {
		options = options.WithNumCompactors(0).WithNumLevelZeroTablesStall(math.MaxInt32)
	}
	db, err := badger.Open(options)
	if err != nil {
		return nil, fmt.Errorf("opening records: %w", err)
	}
	return db, nil
}

// dirUsage is how much of the disk the files in a directory take up.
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
