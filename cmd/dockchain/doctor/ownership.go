package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// NotYours returns the path that keeps this user from using the data directory home, or "". That is an inaccessible
// parent directory, or home itself if it contains unwritable files, such as root's. Blobs are not checked, because
// there may be many.
func NotYours(home string) (path string) {
	for dir := home; ; dir = filepath.Dir(dir) {
		_, err := os.Stat(dir)
		if !errors.Is(err, fs.ErrPermission) {
			break
		}
		path = filepath.Dir(dir)
	}
	if path != "" {
		return path
	}
	_ = filepath.WalkDir(home, func(at string, d fs.DirEntry, err error) error {
		if err == nil && d.Name() == "lost+found" { // belongs to root on any mounted disk
			return fs.SkipDir
		}
		if err == nil && d.IsDir() && filepath.Dir(at) == home && (d.Name() == "blobs" || d.Name() == "staging") {
			return fs.SkipDir
		}
		if err == nil && d.Type().IsRegular() {
			var f *os.File
			if f, err = os.OpenFile(at, os.O_RDWR, 0); err == nil {
				return f.Close()
			}
		}
		if errors.Is(err, fs.ErrPermission) {
			path = home
			return fs.SkipAll
		}
		return nil
	})
	return path
}

// ownershipLine returns a failed result for the named check, saying that path belongs to another user. That usually
// results from "sudo dockchain run".
func ownershipLine(check, path string) []Line {
	return fail(check, "you cannot read some of the data", path+" belongs to another user, for example after sudo dockchain run",
		"if it was yours: sudo chown -R $(id -u) "+path+", and do not use sudo from then on")
}
