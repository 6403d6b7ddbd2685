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
)

// schema is the format that a program writes, and how data gets there from older ones.
type schema struct {
	format     int
	compatible int         // a format that is opened as it is
	migrations []migration // in the order of their formats
}

// currentSchema is the layout of this program. No data has had to be converted so far.
func currentSchema() schema { return schema{format: currentFormat, compatible: privateFormat} }

// newest is the highest format that is opened.
func (l schema) newest() int { return max(l.format, l.compatible) }

// migration takes the records of one format to another.
//
// Before the first one, db/ is copied to backup-format-N beside it. A step begins with a
// transaction that says so, from which on every older program refuses the data; what was
// cut short is done again from its beginning at the next Open.
type migration struct {
	from, to int
	// do changes the records. It may meet some that it changed already.
	do func(*Store) error
}

// migratingKey is there while records are on their way to the format in versionKey.
const migratingKey = "meta/migrating"

type migratingRecord struct {
	From int `json:"from"`
}

// migrate brings the records to the format of a program.
func (s *Store) migrate(l schema) error {
	found, err := s.format()
	if err != nil {
		return err
	}
	var cut migratingRecord
	err = s.get(migratingKey, &cut)
	underway := err == nil
	if err != nil && !errors.Is(err, ErrNotFound) {
		return fmt.Errorf("reading what was begun: %w", err)
	}
	if found != 0 && found == l.compatible && !underway {
		return nil
	}
	if found == 0 || found >= l.format && !underway {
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

// applyMigration does one migration.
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

// backupPath is where the copy of a database is from before it left a format.
func backupPath(dir string, format int) string {
	return filepath.Join(filepath.Dir(dir), fmt.Sprintf("backup-format-%d", format))
}

// rollbackMarkerFile is in each copy: who finds it in a database in use knows that somebody
// went back to it.
const rollbackMarkerFile = "put-back"

// backupDB copies the database as it is, which nobody else has open. It takes copies of
// the files and no links: Badger empties a table before it removes it.
func (s *Store) backupDB(format int) error {
	size, err := dirUsage(s.disk.records())
	if err != nil {
		return err
	}
	if err := s.disk.checkSpaceFor(2 * size); err != nil { // the copy, and everything written anew
		return err
	}
	if err := s.db.Close(); err != nil { // what lies there now is whole
		return err
	}
	to := backupPath(s.disk.dir, format)
	part := to + ".part"
	err = errors.Join(os.RemoveAll(part), copyDatabase(s.disk.dir, part)) // of an earlier try
	if err == nil {
		err = os.RemoveAll(to) // of an earlier update, after which somebody went back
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

// copyDatabase copies all but the lock and the reserve.
func copyDatabase(from, to string) error {
	err := filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.Mkdir(filepath.Join(to, rel), 0o700)
		case !d.Type().IsRegular(), rel == "lock", rel == "reserve":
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

// PutBack tells once whether the database is the copy from before an update, which
// somebody went back to: by calling heard, until that gives no error.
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
