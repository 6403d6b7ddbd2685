package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/dirtree"
	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/store/internal/fsck"
)

const (
	// setAsideDir holds the last damaged database of a pure cache. It is inside Badger's directory, which may be a disk
	// of its own. It has the name settingAsideDir until all files are in it.
	setAsideDir     = "damaged"
	settingAsideDir = "damaged.part"
	setAsideTTL     = 7 * 24 * time.Hour
	// verifyRate limits the periodic check of a large database, in bytes per second on average.
	verifyRate = 1 << 20
)

// verifyOrSetAside verifies all files before Badger sees them. A pure cache continues with an empty database if they
// are damaged. Otherwise nothing changes.
func (s *Store) verifyOrSetAside() error {
	records := s.disk.records()
	if _, err := os.Stat(records); err != nil && dirtree.IsLink(records) {
		return fmt.Errorf("opening records, whose disk may not be mounted: %w", err)
	}
	err := s.checker.All(readWatermark(s.disk.dir))
	if _, missing := os.Stat(filepath.Join(records, settingAsideDir)); missing == nil {
		err = &damage.Error{Path: records, Cause: errors.New("a part of it was set aside")}
	}
	if damage.In(err) == nil {
		return err
	}
	if !s.IsPureCache() {
		return s.fail(damage.In(err))
	}
	s.log.Warn("setting the damaged database of this cache aside", "err", err, "to", filepath.Join(records, setAsideDir))
	if err := s.setAside(); err != nil {
		return fmt.Errorf("setting the damaged database aside: %w", err)
	}
	s.checker = fsck.New(records)
	return nil
}

// setAside moves Badger's files to setAsideDir. After a crash, the next Open calls it again.
func (s *Store) setAside() error {
	records := s.disk.records()
	part, done := filepath.Join(records, settingAsideDir), filepath.Join(records, setAsideDir)
	if err := errors.Join(os.RemoveAll(done), os.MkdirAll(part, 0o700), durable.SyncDir(records)); err != nil {
		return err
	}
	entries, err := os.ReadDir(records)
	for _, e := range entries {
		if path := filepath.Join(records, e.Name()); !e.IsDir() && path != s.disk.path() {
			err = errors.Join(err, os.Rename(path, filepath.Join(part, e.Name())))
		}
	}
	if err != nil {
		return err
	}
	err = os.RemoveAll(filepath.Join(s.disk.dir, watermarkFile))
	if err := errors.Join(err, durable.SyncDir(s.disk.dir), durable.SyncDir(records)); err != nil {
		return err
	}
	return errors.Join(os.Rename(part, done), durable.SyncDir(records))
}

// releaseForHealing frees reserved space on a full disk, so that a cache can write the first records of its new
// database. Run takes back what is left.
func (s *Store) releaseForHealing() {
	const need = 2 * minFreeBytes
	if free, known := s.disk.freeBytes(); !known || free >= need || !s.IsPureCache() {
		return
	}
	if heads, err := s.Ledgers().Heads("", 1); err == nil && len(heads) == 0 {
		s.disk.tight = true
		_ = s.disk.release(need) // less may be enough
	}
}

// expireSetAside deletes the database that was set aside, once it is old or its space is needed.
func (s *Store) expireSetAside() {
	dir := filepath.Join(s.disk.records(), setAsideDir)
	info, err := os.Stat(dir)
	if err != nil || time.Since(info.ModTime()) < setAsideTTL && s.disk.checkSpace() == nil {
		return
	}
	if err := os.RemoveAll(dir); err != nil {
		s.log.Warn("cannot delete the damaged database", "err", err)
	}
}

// Verify checks that the database has not been damaged since it was opened. Badger reports the records of a damaged
// block as missing, so call Verify between reading and any step that cannot be undone. After damage, it and all other
// methods return [ErrCorrupt].
func (s *Store) Verify() error {
	if err := s.failure(); err != nil {
		return err
	}
	err := s.checker.Tables()
	if found := damage.In(err); found != nil {
		return s.fail(found)
	}
	return err
}

// verifyInterval returns the time between two periodic calls of Verify.
func (s *Store) verifyInterval() time.Duration {
	return max(time.Minute, time.Duration(s.disk.tableBytes()/verifyRate)*time.Second)
}

// fail takes the store out of use, and returns the first damage that was found.
func (s *Store) fail(found *damage.Error) error {
	s.failOnce.Do(func() {
		s.damage = &damage.Error{Path: found.Path, Cause: fmt.Errorf("%w: %w", ErrCorrupt, found.Cause)}
		close(s.failed)
	})
	return s.damage
}

// failure returns the damage that took the store out of use, or nil.
func (s *Store) failure() error {
	select {
	case <-s.failed:
		return s.damage
	default:
		return nil
	}
}

// valueWatcher notices values that Badger cannot read. Badger only logs that, and returns an empty value.
type valueWatcher struct {
	badgerLog
	store *Store
}

func (w valueWatcher) Errorf(format string, args ...any) {
	if strings.HasPrefix(format, "Unable to read: Key") {
		_ = w.store.fail(&damage.Error{Path: w.store.disk.records(), Cause: errors.New("a value cannot be read")})
	}
	w.badgerLog.Errorf(format, args...)
}
