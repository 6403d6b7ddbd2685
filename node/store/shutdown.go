package store

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// On Close, Badger flushes its memtable to a new file. If it cannot create the file (no inodes, read-only disk), it
// retries forever. The data is also in the write-ahead log, so giving up loses nothing.

const (
	// diskCheckInterval is how often closeDB checks that the disk is writable.
	diskCheckInterval = 500 * time.Millisecond
	// maxFailedDiskChecks is how many test writes to the disk must fail before closeDB stops waiting for Badger to
	// close.
	maxFailedDiskChecks = 4
)

// closeDB closes Badger. If the disk is not writable, it returns an error while the close continues in the background,
// and the next call resumes waiting. The caller holds useMu.
func (s *Store) closeDB() error {
	if s.closing == nil {
		ending, db := make(chan error, 1), s.db
		s.closing = ending
		go func() { ending <- db.Close() }()
	}
	ticker := time.NewTicker(diskCheckInterval)
	defer ticker.Stop()
	for failures := 0; ; {
		select {
		case err := <-s.closing:
			s.closing = nil
			return err
		case <-ticker.C:
		}
		if err := s.disk.checkWritable(); err != nil {
			if failures++; failures >= maxFailedDiskChecks {
				return fmt.Errorf("closing the database: %w", err)
			}
		}
	}
}

// checkWritable returns an error if a file cannot be created and written on the database's disk.
func (d *diskReserve) checkWritable() error {
	f, err := os.CreateTemp(d.spaceDir(), ".room-*")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, 4<<10))
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}
