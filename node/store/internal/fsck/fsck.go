// Package fsck verifies the checksums in the files of a Badger v4 database, and changes none of them.
//
// Badger's own options are not enough. It treats a block with a wrong checksum as if its records did not exist, and
// drops them in the next compaction. When it opens a database, it panics on some damaged tables, cuts logs off at the
// first bad entry, and deletes the tables that a damaged manifest does not list.
package fsck

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/internal/damage"
	"github.com/dockchains/dockchain/internal/dirtree"
)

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
	var newest uint64
	dangling := map[string]uint64{} // by key, the newest version whose value is unreadable
	err = c.walk(files[".mem"], func(key []byte, meta byte, value []byte) {
		version := y.ParseTs(key)
		newest = max(newest, version)
		if !values.has(meta, value) {
			name := string(y.ParseKey(key))
			dangling[name] = max(dangling[name], version)
		}
	})
	switch {
	case err != nil:
		return err
	case newest == 0 && len(files[".sst"]) > 0:
		return &damage.Error{Path: c.manifestPath(), Cause: errors.New("it is missing, or lists no table")}
	case newest < committed:
		return &damage.Error{Path: c.dir, Cause: fmt.Errorf("it has only %d of %d writes", newest, committed)}
	case len(dangling) == 0:
		return nil
	}
	return c.checkReplaced(dangling, files[".mem"], values)
}

// checkReplaced verifies that the dangling versions are obsolete. Badger deletes such values before their keys.
func (c *Checker) checkReplaced(dangling map[string]uint64, logs []string, values valueLogs) error {
	err := c.walk(logs, func(key []byte, meta byte, value []byte) {
		version, isDangling := dangling[string(y.ParseKey(key))]
		if isDangling && y.ParseTs(key) >= version && values.has(meta, value) {
			delete(dangling, string(y.ParseKey(key)))
		}
	})
	if err != nil || len(dangling) == 0 {
		return err
	}
	first := slices.Min(slices.Collect(maps.Keys(dangling)))
	return &damage.Error{Path: c.dir, Cause: fmt.Errorf("a value log has lost the record %.60q", first)}
}

// walk visits all records in the tables, and in the given write-ahead logs.
func (c *Checker) walk(logs []string, visit visitor) error {
	tables, err := c.readManifest()
	if err != nil {
		return err
	}
	for id, t := range tables {
		if err := c.walkTable(id, t, visit); err != nil {
			return err
		}
	}
	for _, path := range logs {
		if _, err := walkLog(path, onlyCommitted(visit)); err != nil {
			return err
		}
	}
	return nil
}

func (c *Checker) filesByExtension() (map[string][]string, error) {
	entries, err := dirtree.List(c.dir)
	files := map[string][]string{}
	for _, e := range entries {
		ext := filepath.Ext(e.Name())
		files[ext] = append(files[ext], filepath.Join(c.dir, e.Name()))
	}
	return files, err
}
