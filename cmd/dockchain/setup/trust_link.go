package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
)

// LinkTrust makes trust.toml in the data directory dir a symbolic link to file, which must exist. A regular
// trust.toml becomes trust.toml.old. A crash may leave no trust.toml, so start the node only after success.
func LinkTrust(dir, file string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	target, err := os.Stat(file) // a dangling link would mean no rules
	if err != nil {
		return err
	}
	link := filepath.Join(dir, "trust.toml")
	if current, err := os.Stat(link); err == nil && os.SameFile(current, target) {
		return nil
	}
	if _, err = os.Readlink(link); err == nil {
		err = os.Remove(link)
	} else {
		err = os.Rename(link, link+".old")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return wrapPermission(err)
	}
	if err := os.Symlink(file, link); err != nil {
		return wrapPermission(err)
	}
	return durable.SyncDir(dir)
}
