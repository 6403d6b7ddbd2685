package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// NotYours is what of a data directory this user may not use, "" where that is nothing: the
// folder on the way there that is closed, or all of it where a node of root's left files in it.
// Images are passed over, for there may be many.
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

// ownershipLine is the line about it: mostly sudo dockchain run was there before.
func ownershipLine(check, path string) []Line {
	return fail(check, "you cannot read some of the data", path+" belongs to another user, for example after sudo dockchain run",
		"if it was yours: sudo chown -R $(id -u) "+path+", and do not use sudo from then on")
}
