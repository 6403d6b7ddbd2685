// Package rootfs follows symbolic links in a machine's file system that is mounted below a directory, as in a
// container. It is not a security boundary.
package rootfs

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is the number of links that Linux follows in one path.
const maxLinks = 40

// Resolve returns the place below root of the file that the machine calls name. Absolute links start at root. The
// file must exist.
func Resolve(root, name string) (string, error) {
	resolved, links := "/", 0
	for rest := name; rest != ""; {
		var element string
		element, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(resolved, element)
		info, err := os.Lstat(filepath.Join(root, next))
		if err != nil {
			return "", err
		}
		if info.Mode()&fs.ModeSymlink == 0 || next == "/" {
			resolved = next
			continue
		}
		if links++; links > maxLinks {
			return "", &fs.PathError{Op: "resolve", Path: name, Err: syscall.ELOOP}
		}
		target, err := os.Readlink(filepath.Join(root, next))
		if err != nil {
			return "", err
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = target + "/" + rest
	}
	return filepath.Join(root, resolved), nil
}

// ReadFile returns the content of the file that the machine calls name.
func ReadFile(root, name string) ([]byte, error) {
	path, err := Resolve(root, name)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// ReadDir returns the entries of the directory that the machine calls name.
func ReadDir(root, name string) ([]fs.DirEntry, error) {
	path, err := Resolve(root, name)
	if err != nil {
		return nil, err
	}
	return os.ReadDir(path)
}
