package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
)

// The folders of a data directory. Each may be a link to another disk, or a mount point.
var (
	dataFolders = []string{
		"author", "blobs", "db", "guests", "journal", "journal-copies", "networks", "sealed", "staging", "talk",
		"talk-private",
	}
	cacheFolders = []string{"chunks", "index"} // the node can rebuild these
	// contentFolders are the subfolders of a data directory that are safe to delete with it. They hold only the node's
	// files, even if their parent is a symlink to a disk that has other data too.
	contentFolders = []string{
		"blobs/sha256", "blobs/sha512", "blobs/.staging", "db/records", "index/store", "staging/fetch", "staging/put",
		"staging/unsynced", "staging/upload",
	}
	// attachmentFolders hold documents and messages, each named by its hex SHA-256 digest.
	attachmentFolders = []string{"sealed", "talk", "talk-private"}
)

func isFolder(name string) bool {
	return slices.Contains(dataFolders, name) || slices.Contains(cacheFolders, name)
}

// CheckLinks returns an error if a folder of the data directory home is a dangling symlink. The node would otherwise
// treat the data on an unmounted disk as deleted.
func CheckLinks(home string) error {
	for _, name := range dataFolders {
		path := filepath.Join(home, name)
		target, err := os.Readlink(path)
		if err != nil {
			continue
		}
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s is a link to %s, which does not exist: mount its disk, or remove the link",
				path, target)
		}
	}
	return nil
}

// Remove deletes the data directory home, with the images, records, messages and keys that it keeps on other disks.
// Other files behind links stay, because they may not be the node's.
func Remove(home string) (err error) {
	for _, name := range contentFolders {
		err = errors.Join(err, filesys.ClearDir(filepath.Join(home, name)))
	}
	for _, name := range attachmentFolders {
		err = errors.Join(err, removeAttachments(filepath.Join(home, name)))
	}
	for _, path := range secretFiles(home) {
		if filepath.Ext(path) == ".key" {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return errors.Join(err, filesys.RemoveTree(home))
}

// removeAttachments deletes the files in dir that are named by a digest.
func removeAttachments(dir string) error {
	entries, err := filesys.ListDir(dir)
	for _, e := range entries {
		if e.Type().IsRegular() && digest.SHA256.Validate(e.Name()) == nil {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
