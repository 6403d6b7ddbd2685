package store

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
)

// removeBadAuxiliaryFiles deletes two files if they are damaged. They hold no records, and Badger creates them again.
func removeBadAuxiliaryFiles(records string) error {
	var errs []error
	// Without encryption, the key registry is an IV and a fixed text.
	const ivSize, text = 16, "Hello Badger"
	keys := filepath.Join(records, badger.KeyRegistryFileName)
	if b, err := os.ReadFile(keys); err == nil && string(b[min(ivSize, len(b)):]) != text {
		errs = append(errs, os.Remove(keys))
	}
	// The statistics of stale values may be wrong, but Badger panics if their file is too short.
	const minStatistics = 1 << 20
	statistics := filepath.Join(records, "DISCARD")
	if info, err := os.Stat(statistics); err == nil && info.Size() < minStatistics {
		errs = append(errs, os.Remove(statistics))
	}
	return errors.Join(errs...)
}
