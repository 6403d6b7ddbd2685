// Package fsck verifies the checksums in the files of a Badger v4 database, and salvages the records of a damaged one. It
// changes none of the files.
//
// Badger's own options are not enough. It treats a block with a wrong checksum as if its records did not exist, and
// drops them in the next compaction. When it opens a database, it panics on some damaged tables, cuts logs off at the
// first bad entry, and deletes the tables that a damaged manifest does not list.
package fsck

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/store/damage"
)

// ErrBehind means that a database is intact, but lacks its newest transactions. A copy of a running node can be so.
var ErrBehind = errors.New("the database lacks its newest writes")

// A Checker verifies one database. Its methods return a [*damage.Error] for damage, and are safe for concurrent use.
type Checker struct {
	dir string

	mu   sync.Mutex
	sums map[uint64]uint32 // the CRC-32C of each table that was found intact, by its ID
}

// New returns a Checker for the database in dir, which need not exist.
func New(dir string) *Checker { return &Checker{dir: dir, sums: map[uint64]uint32{}} }

// A visitor receives one version of a record. The key ends with the version. The arguments are valid only in the call.
type visitor func(key []byte, meta byte, value []byte)

// versions describes the versions of the records that Badger would load.
type versions struct{ newest, newestInTables, oldestInLogs uint64 }

// All verifies a database that is not open. committed is a version that the database is known to have reached. Without
// it, a log that lost its end would look like one that a crash interrupted.
func (c *Checker) All(committed uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	files, err := c.filesByExtension()
	if err != nil {
		return err
	}
	values, err := measureValueLogs(files[".vlog"])
	if err != nil {
		return err
	}
	seen := versions{oldestInLogs: math.MaxUint64}
	dangling := map[string]uint64{} // by key, the newest version whose value is unreadable
	note := func(key []byte, meta byte, value []byte) {
		version := y.ParseTs(key)
		seen.newest = max(seen.newest, version)
		if !values.has(meta, value) {
			name := string(y.ParseKey(key))
			dangling[name] = max(dangling[name], version)
		}
	}
	if err := c.walkTables(note); err != nil {
		return err
	}
	seen.newestInTables = seen.newest
	err = walkWriteAheadLogs(files[".mem"], func(key []byte, meta byte, value []byte) {
		note(key, meta, value)
		if meta&metaInTxn != 0 { // the others are old values that were moved
			seen.oldestInLogs = min(seen.oldestInLogs, y.ParseTs(key))
		}
	})
	switch {
	case err != nil:
		return err
	case c.hasForgottenTable(files[".sst"], seen):
		return &damage.Error{Path: c.manifestPath(), Cause: errors.New("it is missing, or has lost its end")}
	case seen.newest < committed && (seen.newest == 0 || !endCleanly(files[".mem"])):
		return &damage.Error{Path: c.dir, Cause: fmt.Errorf("it has only %d of %d writes", seen.newest, committed)}
	case len(dangling) > 0:
		err = c.checkReplaced(dangling, files[".mem"], values)
	}
	if err == nil && seen.newest < committed {
		return ErrBehind
	}
	return err
}

// checkReplaced verifies that the dangling versions are obsolete. Badger deletes such values before their keys.
func (c *Checker) checkReplaced(dangling map[string]uint64, logs []string, values valueLogs) error {
	clearReplaced := func(key []byte, meta byte, value []byte) {
		version, isDangling := dangling[string(y.ParseKey(key))]
		if isDangling && y.ParseTs(key) >= version && values.has(meta, value) {
			delete(dangling, string(y.ParseKey(key)))
		}
	}
	err := errors.Join(c.walkTables(clearReplaced), walkWriteAheadLogs(logs, clearReplaced))
	if err != nil || len(dangling) == 0 {
		return err
	}
	first := slices.Min(slices.Collect(maps.Keys(dangling)))
	return &damage.Error{Path: c.dir, Cause: fmt.Errorf("a value log has lost the record %.60q", first)}
}

// walkTables visits all records in the tables that the manifest lists.
func (c *Checker) walkTables(visit visitor) error {
	tables, err := c.readManifest()
	if err != nil {
		return err
	}
	for id, t := range tables {
		if err := c.walkTable(id, t, visit); err != nil {
			return err
		}
	}
	return nil
}

func walkWriteAheadLogs(logs []string, visit visitor) error {
	for _, path := range logs {
		if _, err := walkLog(path, onlyCommitted(visit)); err != nil {
			return err
		}
	}
	return nil
}

func (c *Checker) filesByExtension() (map[string][]string, error) {
	entries, err := filesys.ListDir(c.dir)
	files := map[string][]string{}
	for _, e := range entries {
		ext := filepath.Ext(e.Name())
		files[ext] = append(files[ext], filepath.Join(c.dir, e.Name()))
	}
	return files, err
}
