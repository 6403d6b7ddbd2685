package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// removeEmptyFiles removes the files of the database that have no byte. Badger makes a log or a
// table in memory in two steps, and does not open where a kill came between them.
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
