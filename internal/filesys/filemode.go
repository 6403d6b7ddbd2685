package filesys

// This file checks and sets the permissions of files. It allows for file systems that cannot store them, such
// as exFAT, where all files have the mode and the owner that the mount options give.

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// IsPrivate reports whether mode gives access to nobody but the owner.
func IsPrivate(mode fs.FileMode) bool { return mode.Perm()&0o077 == 0 }

// TrySetMode changes the mode of f. It is not an error if the file system has no modes, or if f belongs to another
// user.
func TrySetMode(f interface{ Chmod(fs.FileMode) error }, mode fs.FileMode) error {
	err := f.Chmod(mode)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// CanMakePrivate reports whether this process could use chmod to deny other users access to the file at path. It
// cannot if the file belongs to another user, or if the file system is read-only or stores no permissions.
func CanMakePrivate(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && os.Chmod(path, info.Mode()) == nil && !ignoresModes(filepath.Dir(path))
}

// ignoresModes reports whether a private file that is created in dir turns out open to others. On such a file system,
// chmod may succeed and change nothing.
func ignoresModes(dir string) bool {
	f, err := os.CreateTemp(dir, ".mode-*")
	if err != nil {
		return false
	}
	defer os.Remove(f.Name())
	defer f.Close()
	info, err := f.Stat()
	return err == nil && !IsPrivate(info.Mode())
}
