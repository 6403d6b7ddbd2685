package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
)

// schema describes the data format that a program writes, and the migrations from older formats.
type schema struct {
	format     int
	compatible int         // an additional format version that the program opens without migrating it
	migrations []migration // oldest first
}

// currentSchema returns this program's schema, which has no migrations.
func currentSchema() schema { return schema{format: currentFormat, compatible: privateFormat} }

// newest returns the highest supported format.
func (l schema) newest() int { return max(l.format, l.compatible) }

// migration converts the records from one format to another.
//
// Before the first migration, db/ is copied to the sibling directory backup-format-N. Each migration begins by
// recording the new format, so that older programs refuse the data. An interrupted migration restarts at the next
// Open.
type migration struct {
	from, to int
	// do converts the records. It must be idempotent.
	do func(*Store) error
}

// migratingKey exists while a migration to the format in versionKey is unfinished.
const migratingKey = "meta/migrating"

type migratingRecord struct {
	From int `json:"from"`
}

// migrate converts the records to l's format.
func (s *Store) migrate(l schema) error {
	found, err := s.format()
	if err != nil {
		return err
	}
	var cut migratingRecord
	err = s.get(migratingKey, &cut)
	underway := err == nil
	if err != nil && !errors.Is(err, ErrNotFound) {
		return fmt.Errorf("reading the migration state: %w", err)
	}
	if found != 0 && found == l.compatible && !underway {
		return nil
	}
	if found == 0 || (found >= l.format && !underway) {
		return s.setFormat(l.format)
	}
	if underway {
		found = cut.From
	} else if err := s.backupDB(found); err != nil {
		return fmt.Errorf("copying %s before it is converted to a newer format: %w", s.disk.dir, err)
	}
	for _, m := range l.migrations {
		if m.from != found {
			continue
		}
		s.log.Info("converting data to a newer format", "from", m.from, "to", m.to, "copy", backupPath(s.disk.dir, m.from))
		if err := s.applyMigration(m); err != nil {
			return fmt.Errorf("converting data from format %d to %d, which the next start continues: %w", m.from, m.to, err)
		}
		found = m.to
	}
	if found != l.format {
		return fmt.Errorf("%w: data cannot be converted from format %d to %d", ErrVersion, found, l.format)
	}
	return nil
}

// applyMigration records m's target format version, runs m, and deletes the record that marks the migration as
// unfinished.
func (s *Store) applyMigration(m migration) error {
	if err := writeFormat(s.disk.dir, m.to); err != nil {
		return err
	}
	err := s.update(func(txn *badger.Txn) error {
		return errors.Join(putJSON(txn, versionKey, versionRecord{m.to}), putJSON(txn, migratingKey, migratingRecord{m.from}))
	})
	if err != nil {
		return err
	}
	if err := m.do(s); err != nil {
		return err
	}
	return s.update(func(txn *badger.Txn) error { return txn.Delete([]byte(migratingKey)) })
}

// backupPath returns the path of the database copy made before migrating from format.
func backupPath(dir string, format int) string {
	return filepath.Join(filepath.Dir(dir), fmt.Sprintf("backup-format-%d", format))
}

// rollbackMarkerFile is created in each pre-upgrade copy. Its presence in the live database means that the user rolled
// back to that copy.
const rollbackMarkerFile = "put-back"

// backupDB closes the database, copies it to a sibling directory named after format, its current version, and reopens
// it. Hard links would not work, because Badger truncates a table before deleting it.
func (s *Store) backupDB(format int) error {
	size, err := dirUsage(s.disk.records())
	if err != nil {
		return err
	}
	if err := s.disk.checkSpaceFor(2 * size); err != nil { // for the copy and the rewritten records
		return err
	}
	if err := s.db.Close(); err != nil { // makes the files consistent
		return err
	}
	to := backupPath(s.disk.dir, format)
	part := to + ".part"
	err = errors.Join(os.RemoveAll(part), copyDatabase(s.disk.dir, part)) // part may remain from an earlier attempt
	if err == nil {
		err = os.RemoveAll(to) // may remain from an upgrade that was rolled back
	}
	if err == nil {
		err = os.Rename(part, to)
	}
	if err == nil {
		err = durable.SyncDir(filepath.Dir(to))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(part))
	}
	s.db, err = s.openRecords()
	return err
}

// copyDatabase copies a database directory, except for the lock file and the file that reserves disk space.
func copyDatabase(from, to string) error {
	err := filesys.WalkTree(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.Mkdir(filepath.Join(to, rel), 0o700)
		case !d.Type().IsRegular(), rel == "lock", d.Name() == "reserve":
			return nil
		}
		return copyFile(path, filepath.Join(to, rel))
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(to, rollbackMarkerFile), nil, 0o600); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(filepath.Join(to, "records")), durable.SyncDir(to))
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Sync(), out.Close())
}

// PutBack detects whether the user has put a pre-upgrade copy of the database back in place, and if so calls the heard
// callback. Once the callback succeeds, later calls do nothing.
func (s *Store) PutBack(heard func() error) error {
	file := filepath.Join(s.disk.dir, rollbackMarkerFile)
	if _, err := os.Lstat(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := heard(); err != nil {
		return err
	}
	return os.Remove(file)
}
