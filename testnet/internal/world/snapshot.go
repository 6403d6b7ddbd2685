package world

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// snapshot copies a directory, with the modes and times of its files.
func snapshot(from, to string) error {
	return filepath.Walk(from, func(path string, info fs.FileInfo, err error) error {
		target := to + strings.TrimPrefix(path, from)
		switch {
		case err != nil:
			return err
		case info.IsDir():
			return os.Mkdir(target, info.Mode())
		}
		return errors.Join(copySparse(path, target, info), os.Chtimes(target, info.ModTime(), info.ModTime()))
	})
}

// copySparse copies a file without reading its holes. The files of an open database are mostly holes.
func copySparse(from, to string, info fs.FileInfo) (err error) {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	dst, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY, info.Mode())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dst.Close()) }()
	for end := int64(0); ; {
		start, err := src.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return dst.Truncate(info.Size())
		} else if err != nil {
			return err
		}
		if end, err = src.Seek(start, unix.SEEK_HOLE); err != nil {
			return err
		}
		if _, err := io.Copy(io.NewOffsetWriter(dst, start), io.NewSectionReader(src, start, end-start)); err != nil {
			return err
		}
	}
}

// moveLocks moves the lock files of home into its snapshot, with the snapshot's content. A kill keeps their inodes, by
// which a node tells it from a copy.
func moveLocks(home, saved string) error {
	further, _ := fs.Glob(os.DirFS(saved), "networks/*/db/lock") // the pattern is valid
	for _, name := range append(further, "db/lock") {
		original, copied := filepath.Join(home, name), filepath.Join(saved, name)
		b, err := os.ReadFile(copied)
		if err != nil {
			return err
		}
		if err := errors.Join(os.WriteFile(original, b, 0o600), os.Rename(original, copied)); err != nil {
			return err
		}
	}
	return nil
}
