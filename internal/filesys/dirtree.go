package filesys

// This file walks and clears directory trees in which any folder may be a symbolic link to another disk, or a
// mount point.

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// lostAndFound is the folder that fsck keeps at the top of a file system. Only root can read it.
const lostAndFound = "lost+found"

// WalkTree is like filepath.WalkDir, but follows symbolic links and describes their targets. It visits each directory
// once, and skips lost+found and anything that does not exist, even root. fn may return fs.SkipDir for a directory;
// any other error ends the walk.
func WalkTree(root string, fn fs.WalkDirFunc) error { return (&walker{fn: fn}).walk(root) }

type walker struct {
	fn      fs.WalkDirFunc
	visited []fs.FileInfo // directories already walked, which are skipped if a symbolic link leads to them again
}

func (w *walker) walk(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return w.report(path, err)
	}
	if info.IsDir() {
		if slices.ContainsFunc(w.visited, func(dir fs.FileInfo) bool { return os.SameFile(dir, info) }) {
			return nil
		}
		w.visited = append(w.visited, info)
	}
	if err := w.fn(path, fs.FileInfoToDirEntry(info), nil); errors.Is(err, fs.SkipDir) {
		return nil
	} else if err != nil || !info.IsDir() {
		return err
	}
	entries, err := ListDir(path)
	if err != nil {
		return w.report(path, err)
	}
	for _, e := range entries {
		if err := w.walk(filepath.Join(path, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) report(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return w.fn(path, nil, err)
}

// ListDir returns the entries of dir, except lost+found. A missing directory has none.
func ListDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == lostAndFound }), err
}

// IsEmpty reports whether path is missing, or is a tree of readable directories without any file.
func IsEmpty(path string) bool {
	return WalkTree(path, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			return fs.ErrExist
		}
		return err
	}) == nil
}

// IsLink reports whether path is a symbolic link.
func IsLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().Type() == fs.ModeSymlink
}

// ClearDir removes the contents of dir, which may be a link. It does not follow links inside dir. Mount points cannot
// be removed, so it only empties them.
func ClearDir(dir string) error {
	entries, err := ListDir(dir)
	for _, e := range entries {
		err = errors.Join(err, RemoveTree(filepath.Join(dir, e.Name())))
	}
	return err
}

// RemoveTree is like os.RemoveAll, but succeeds if only empty directories remain, as mount points do.
func RemoveTree(path string) error {
	if err := os.RemoveAll(path); err != nil && !IsEmpty(path) {
		return err
	}
	return nil
}
