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

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/durable"
)

// The format of a data directory has a number, for all that lies in it but the
// index, which is made anew from the ledgers wherever it is of another version.
// The number is kept twice:
//
//	format                  the file, "2\n"; where there is none the format is 1
//	records/, meta/version  {"version":1}
//
// The file is for older programs: they can tell from it that the data is not for
// them without opening the records, which changes them. So whoever raises the
// number gets the file written before anything else is.
const (
	currentFormat = 1
	// privateFormat is currentFormat in a private network. Older programs would open that data as an open network.
	privateFormat = 2
	versionKey    = "meta/version"
	formatFile    = "format"
)

// recordsVersion is that of Badger's own files which this program reads.
const recordsVersion = 8

// VersionError is the error of [Open] where the data is not for this program.
type VersionError struct {
	Dir          string // of the database
	Found, Known int    // formats: of the data, and the newest that this program knows
	Copy         string // of the database from before the update, in a format that is known; empty: there is none
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("%v: %s has format %d, but this program supports only formats up to %d", ErrVersion, e.Dir, e.Found, e.Known)
}

// Is makes errors.Is(err, ErrVersion) true.
func (e *VersionError) Is(target error) bool { return target == ErrVersion }

// newerFormatError says that the data is not for this program, and where older data is.
func newerFormatError(dir string, found, known int) error {
	e := &VersionError{Dir: dir, Found: found, Known: known}
	for format := known; format > 0 && e.Copy == ""; format-- {
		if _, err := os.Stat(backupPath(dir, format)); err == nil {
			e.Copy = backupPath(dir, format)
		}
	}
	return e
}

// checkFiles compares what can be told from files that are replaced at once: it
// needs no lock.
func checkFiles(dir string, known int) error {
	b, err := os.ReadFile(filepath.Join(dir, formatFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return fmt.Errorf("reading the format: %w", err)
	default:
		found, err := strconv.Atoi(strings.TrimSpace(string(b)))
		if err != nil {
			return fmt.Errorf("%w: format of %s: %w", ErrCorrupt, dir, err)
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

// versionOfRecords reads the head of Badger's manifest: "Bdgr", two bytes for its
// users and two for the version. 0: there is none.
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
		return 0, nil // Badger says what is wrong with it
	}
	return int(binary.BigEndian.Uint16(head[6:])), nil
}

// checkRecords reads the version out of the records without changing them. After a
// crash that cannot be done: then only claim tells.
func checkRecords(dir string, known int) error {
	o := badgerOptions(filepath.Join(dir, "records"), slog.New(slog.DiscardHandler)).
		WithReadOnly(true).WithBlockCacheSize(1 << 20).WithIndexCacheSize(0)
	db, err := badger.Open(o)
	if err != nil {
		return nil //nolint:nilerr // Open opens them for writing next, and says why it cannot
	}
	s := &Store{disk: diskReserve{dir: dir}, db: db}
	found, err := s.format()
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	if found > known {
		return newerFormatError(dir, found, known)
	}
	return nil
}

// format is 0 where the records are new.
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

// MarkPrivate gives the data the format of a private network, which programs without private networks refuse.
func (s *Store) MarkPrivate() error { return s.setFormat(privateFormat) }

// DataFormat is the format of this data.
func (s *Store) DataFormat() (int, error) { return s.format() }

// IsPrivate reports whether the data belongs to a private network.
func (s *Store) IsPrivate() (bool, error) {
	found, err := s.format()
	return found == privateFormat, err
}

// setFormat makes the data directory one of this format, unless it is already.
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
	return s.update(func(txn *badger.Txn) error { return putJSON(txn, versionKey, versionRecord{format}) })
}

// writeFormat puts the whole file there at once.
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
