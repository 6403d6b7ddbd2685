//go:build unix

package httpapi

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// shareWithGroup lets the group of a directory open a socket in it.
func shareWithGroup(path string, dir fs.FileInfo) error {
	made, err := os.Lstat(path)
	if err != nil {
		return err
	}
	wanted, known := dir.Sys().(*syscall.Stat_t)
	has, knownToo := made.Sys().(*syscall.Stat_t)
	if !known || !knownToo {
		return errors.ErrUnsupported
	}
	if has.Gid != wanted.Gid { // a hardened service may be denied even a no-op chown
		if err := os.Lchown(path, -1, int(wanted.Gid)); err != nil {
			return err
		}
	}
	return os.Chmod(path, 0o660)
}
