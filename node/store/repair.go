package store

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/internal/fsck"
	"github.com/dockchains/dockchain/node/store/loss"
)

// A repair writes a new database beside the damaged one, and then exchanges their files. All of that happens inside
// Badger's directory, which may be a disk of its own:
//
//	repair.part/         the new database while it is written; the next repair deletes it
//	repair/              the same once it is complete; the next Open finishes the exchange
//	repair/old/          the damaged files while they are moved
//	damaged-TIME/        the damaged files
//	damaged/TIME/        those of a pure cache, which deletes them when the disk is full
const (
	unfinishedRepairDir = "repair.part"
	repairDir           = "repair"
	oldFilesDir         = "old"
	setAsideDir         = "damaged"
)

// Repair replaces the database in dir with one that has all of its readable records, if it is damaged. It can run again
// after any error or crash. The node then brings its other files in line with the result.
func Repair(dir string, log *slog.Logger) error {
	s, err := openAs(dir, profile{memTable: smallMemTable, isQuiet: true, repairs: true}, log, currentSchema())
	if err != nil {
		return err
	}
	return s.Close()
}

// verifyOrRepair verifies all files before Badger sees them. Only a pure cache is repaired without being asked.
func (s *Store) verifyOrRepair() error {
	records := s.disk.records()
	if _, err := os.Stat(records); err != nil && filesys.IsLink(records) {
		return fmt.Errorf("opening records, whose disk may not be mounted: %w", err)
	}
	if err := s.exchangeFiles(); err != nil {
		return fmt.Errorf("finishing a repair: %w", err)
	}
	err := s.checker.All(readWatermark(s.disk.dir))
	if errors.Is(err, fsck.ErrBehind) && s.lacksLog() {
		err = &damage.Error{Path: records, Cause: errors.New("its write-ahead log is missing")}
	}
	switch {
	case errors.Is(err, fsck.ErrBehind):
		return s.acceptBehind()
	case damage.In(err) == nil:
		return err
	case !s.IsPureCache() && !s.profile.repairs:
		return s.fail(damage.In(err))
	}
	s.discardSetAside()
	s.log.Warn("repairing the damaged database", "err", err)
	err = s.repair(s.salvage)
	if errors.Is(err, syscall.ENOSPC) && s.IsPureCache() {
		s.log.Warn("starting with an empty database, because a repair needs more space", "err", err)
		err = s.repair(func(string) (loss.Loss, error) { return loss.Loss{Set: loss.All()}, nil })
	}
	if err != nil {
		return fmt.Errorf("repairing the database: %w", err)
	}
	s.checker = fsck.New(records)
	return nil
}

// lacksLog reports whether the database was left open, and yet has no write-ahead log.
func (s *Store) lacksLog() bool {
	_, logs := s.disk.unflushed()
	return logs == 0 && s.lock.wasAbandoned()
}

func (s *Store) acceptBehind() error {
	previous, err := loss.Read(s.disk.dir)
	if err != nil {
		return err
	}
	lost := loss.Loss{Stage: loss.Found, IsBehind: true, IsPureCache: s.IsPureCache()}
	if err := lost.After(previous).Write(s.disk.dir); err != nil {
		return err
	}
	return s.removeWatermark()
}

func (s *Store) removeWatermark() error {
	return errors.Join(os.RemoveAll(filepath.Join(s.disk.dir, watermarkFile)), durable.SyncDir(s.disk.dir))
}

// repair replaces the database with the one that write creates in a directory.
func (s *Store) repair(write func(dir string) (loss.Loss, error)) error {
	records := s.disk.records()
	part := filepath.Join(records, unfinishedRepairDir)
	previous, err := loss.Read(s.disk.dir)
	if err := errors.Join(err, os.RemoveAll(part)); err != nil {
		return err
	}
	defer os.RemoveAll(part) // frees the space after an error
	for _, name := range []string{"records", oldFilesDir} {
		if err := os.MkdirAll(filepath.Join(part, name), 0o700); err != nil {
			return err
		}
	}
	lost, err := write(part)
	if err != nil {
		return err
	}
	lost.Stage, lost.SetAside, lost.IsPureCache = loss.Found, s.newSetAsideName(), s.IsPureCache()
	if err := errors.Join(lost.After(previous).Write(part), durable.SyncDir(part)); err != nil {
		return err
	}
	if err := errors.Join(os.Rename(part, filepath.Join(records, repairDir)), durable.SyncDir(records)); err != nil {
		return err
	}
	return s.exchangeFiles()
}

func (s *Store) newSetAsideName() string {
	prefix := setAsideDir + "-"
	if s.IsPureCache() {
		prefix = setAsideDir + "/"
	}
	for at := time.Now().UTC(); ; at = at.Add(time.Second) {
		name := prefix + at.Format("20060102-150405")
		if _, err := os.Lstat(filepath.Join(s.disk.records(), name)); err != nil {
			return name
		}
	}
}

// exchangeFiles sets the damaged files aside and moves the repaired ones into their place, if there are any.
func (s *Store) exchangeFiles() error {
	records := s.disk.records()
	repaired := filepath.Join(records, repairDir)
	if _, err := os.Stat(repaired); err != nil {
		return nil //nolint:nilerr // there is none, or the check of the database fails too
	}
	old := filepath.Join(repaired, oldFilesDir)
	if _, err := os.Stat(old); !errors.Is(err, fs.ErrNotExist) {
		lost, err := loss.Read(repaired)
		if err != nil {
			return err
		}
		aside := filepath.Join(records, lost.SetAside)
		if err := errors.Join(s.moveFiles(records, old), os.MkdirAll(filepath.Dir(aside), 0o700)); err != nil {
			return err
		}
		if err := errors.Join(os.Rename(old, aside), durable.SyncDir(repaired)); err != nil {
			return err
		}
	}
	if err := errors.Join(s.moveFiles(filepath.Join(repaired, "records"), records), s.removeWatermark()); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(repaired), durable.SyncDir(records))
}

// moveFiles moves the files of a database, but no folders.
func (s *Store) moveFiles(from, to string) error {
	entries, err := filesys.ListDir(from)
	for _, e := range entries {
		if path := filepath.Join(from, e.Name()); !e.IsDir() && path != s.disk.path() {
			err = errors.Join(err, os.Rename(path, filepath.Join(to, e.Name())))
		}
	}
	return errors.Join(err, durable.SyncDir(to))
}

// discardSetAside deletes the damaged files of a pure cache, if their space is needed.
func (s *Store) discardSetAside() {
	if s.disk.checkSpace() == nil {
		return
	}
	if err := os.RemoveAll(filepath.Join(s.disk.records(), setAsideDir)); err != nil {
		s.log.Warn("cannot delete the damaged database", "err", err)
	}
}
