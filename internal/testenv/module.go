package testenv

import (
	"os"
	"path/filepath"
)

// ModulePath returns the absolute path of a file, given its path relative to the root of this Go module. It panics if
// the working directory is outside the module.
func ModulePath(elem ...string) string {
	dir, err := os.Getwd()
	if err != nil {
		panic(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "dockchain")); err == nil {
			return filepath.Join(dir, filepath.Join(elem...))
		}
	}
	panic("the working directory is outside the repository")
}
