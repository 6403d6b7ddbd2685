package store

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// Badger ends by writing what is in memory into a new file, and where it cannot make one it tries again
// for ever: on a disk whose inodes are used up, or that can only be read. All of it is in its logs, too, so
// nothing is lost by leaving it there for the next start.

const (
	// diskCheckInterval is how often it is looked whether the disk takes files while the database is closed.
	diskCheckInterval = 500 * time.Millisecond
	// maxFailedDiskChecks is how often it must have taken none before nobody waits any more.
	maxFailedDiskChecks = 4
)

// closeDB closes the database. An error that is the disk's leaves it closing, and the next call goes on
// waiting. Under use.
func (s *Store) closeDB() error {
	if s.closing == nil {
		ending, db := make(chan error, 1), s.db
		s.closing = ending
		go func() { ending <- db.Close() }()
	}
	look := time.NewTicker(diskCheckInterval)
	defer look.Stop()
	for vain := 0; ; {
		select {
		case err := <-s.closing:
			s.closing = nil
			return err
		case <-look.C:
		}
		if err := s.disk.checkWritable(); err != nil {
			if vain++; vain >= maxFailedDiskChecks {
				return fmt.Errorf("closing the database: %w", err)
			}
		}
	}
}

// checkWritable is an error where no file can be made and written to.
func (d *diskReserve) checkWritable() error {
	f, err := os.CreateTemp(d.dir, ".room-*")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, 4<<10))
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}
