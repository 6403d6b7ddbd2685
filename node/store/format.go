package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/store/damage"
)

// One format version covers the whole data directory, except the search index, which is rebuilt from the ledgers when
// its own version differs. The version is stored twice:
//
//	format                  a file, "2\n"; if it is missing, the format is 1
//	records/, meta/version  {"version":1}
//
// The file lets older programs reject newer data without opening the database, which would modify it. An upgrade must
// therefore write the file first.
const (
	currentFormat = 1
	// privateFormat is the format version of a private network's data directory. The layout is the same as for
	// currentFormat. The higher number makes programs without private networks refuse the data, which they would
	// otherwise treat as public.
	privateFormat = 2
	versionKey    = "meta/version"
	formatFile    = "format"
)

// recordsVersion is the version of Badger's file format that this program reads.
const recordsVersion = 8

// VersionError is returned by [OpenSmall] if the data has a newer format than this program supports.
type VersionError struct {
	Dir          string // database directory
	Found, Known int    // the data's format, and the newest supported one
	Copy         string // path of a pre-upgrade copy in a supported format, if any
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("%v: %s has format %d, but this program supports only formats up to %d", ErrVersion, e.Dir, e.Found, e.Known)
}

// Is makes errors.Is(err, ErrVersion) true.
func (e *VersionError) Is(target error) bool { return target == ErrVersion }

// newerFormatError returns a VersionError for the database in dir. found is its format version, and known is the
// newest version that this program supports. The error names the newest usable pre-upgrade copy, if any.
func newerFormatError(dir string, found, known int) error {
	e := &VersionError{Dir: dir, Found: found, Known: known}
	for format := known; format > 0 && e.Copy == ""; format-- {
		if _, err := os.Stat(backupPath(dir, format)); err == nil {
			e.Copy = backupPath(dir, format)
		}
	}
	return e
}

// checkFiles returns ErrVersion if the file "format" in dir has a version above known, the newest that this program
// supports, or if Badger's manifest is too new. It needs no lock, because both files are replaced atomically.
func checkFiles(dir string, known int) error {
	b, err := os.ReadFile(filepath.Join(dir, formatFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return fmt.Errorf("reading the format: %w", err)
	default:
		found, err := strconv.Atoi(strings.TrimSpace(string(b)))
		if err != nil {
			return &damage.Error{
				Path:  filepath.Join(dir, formatFile),
				Cause: fmt.Errorf("%w: it holds no number", ErrCorrupt),
				Fix:   "delete the file; the database also records its format",
			}
		}
		if found > known {
			return newerFormatError(dir, found, known)
		}
	}
	found, err := versionOfRecords(filepath.Join(dir, "records"))
	if err != nil {
		return err
	}
	if found > recordsVersion {
		return fmt.Errorf("%w: the records of %s have format %d, but this program supports only formats up to %d", ErrVersion, dir, found, recordsVersion)
	}
	return nil
}

// versionOfRecords returns the file format version of the Badger directory at the path records, or 0 if it has no
// manifest. The manifest begins with "Bdgr", two application-defined bytes and two version bytes.
func versionOfRecords(records string) (int, error) {
	f, err := os.Open(filepath.Join(records, badger.ManifestFilename))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("reading the format of the records: %w", err)
	}
	defer f.Close()
	var head [8]byte
	if _, err := io.ReadFull(f, head[:]); err != nil || string(head[:4]) != "Bdgr" {
		return 0, nil // package fsck reports the damage
	}
	return int(binary.BigEndian.Uint16(head[6:])), nil
}

// checkRecords opens the database read-only, and fails if its format version is above known, the newest that this
// program supports. After a crash, a read-only open is impossible, and the check is left to Store.migrate.
func checkRecords(dir string, known int) error {
	o := badgerOptions(filepath.Join(dir, "records"), slog.New(slog.DiscardHandler)).
		WithReadOnly(true).WithBlockCacheSize(1 << 20).WithIndexCacheSize(0)
	db, err := badger.Open(o)
	if err != nil {
		return nil //nolint:nilerr // Open opens them for writing next, and says why it cannot
	}
	s := &Store{disk: diskReserve{dir: dir, logs: new(sync.Map)}, db: db}
	found, err := s.format()
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	if found > known {
		return newerFormatError(dir, found, known)
	}
	return nil
}

// format returns the stored format version, or 0 for a new database.
func (s *Store) format() (int, error) {
	var v versionRecord
	if err := s.get(versionKey, &v); err != nil && !errors.Is(err, ErrNotFound) {
		return 0, fmt.Errorf("reading version: %w", err)
	}
	return v.Version, nil
}

type versionRecord struct {
	Version int `json:"version"`
}

// MarkPrivate sets the data's format version to the one for private networks. Programs that do not support private
// networks then refuse to open it.
func (s *Store) MarkPrivate() error {
	if err := s.UnmarkPureCache(); err != nil {
		return err
	}
	return s.setFormat(privateFormat)
}

// DataFormat returns the format version of the data directory.
func (s *Store) DataFormat() (int, error) { return s.format() }

// IsPrivate reports whether the data belongs to a private network.
func (s *Store) IsPrivate() (bool, error) {
	found, err := s.format()
	return found == privateFormat, err
}

// setFormat raises the recorded format version to format. It fails if the data is newer.
func (s *Store) setFormat(format int) error {
	found, err := s.format()
	switch {
	case err != nil:
		return err
	case found > format:
		return newerFormatError(s.disk.dir, found, format)
	case found == format:
		return nil
	}
	if format > 1 {
		if err := writeFormat(s.disk.dir, format); err != nil {
			return fmt.Errorf("writing the format: %w", err)
		}
	}
	return s.updateDisposable(func(txn *badger.Txn) error { return putJSON(txn, versionKey, versionRecord{format}) })
}

// writeFormat atomically replaces the format file.
func writeFormat(dir string, format int) error {
	f, err := os.CreateTemp(dir, formatFile+"-*")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, format)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), filepath.Join(dir, formatFile))
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return durable.SyncDir(dir)
}
