package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// removeEmptyFiles deletes empty memtable and value log files. Badger creates these files in two steps, and cannot
// open the database if it was killed between them.
func removeEmptyFiles(records string) error {
	var errs []error
	for _, kind := range []string{"*.mem", "*.vlog"} {
		files, err := filepath.Glob(filepath.Join(records, kind))
		errs = append(errs, err)
		for _, file := range files {
			info, err := os.Lstat(file)
			if err == nil && info.Mode().IsRegular() && info.Size() == 0 {
				err = os.Remove(file)
			}
			if !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}
