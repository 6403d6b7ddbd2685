package mounts

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// If the paths of an image's layers do not fit into one page of memory, podman 4 shortens them to paths relative to its
// own store, also for layers of an additional store. Any image of about 56 layers or more that is pulled or built on a
// mounted layer therefore needs that layer's alias in podman's own store.

func ownAliasPath(graphRoot, id string) string {
	return filepath.Join(graphRoot, "overlay", "l", aliasName(id))
}

// addOwnAlias links l into the store in l.GraphRoot, if there is one.
func addOwnAlias(dir string, l *layer) error {
	if l.GraphRoot == "" {
		return nil
	}
	err := os.Symlink(aliasPath(dir, l.ID), ownAliasPath(l.GraphRoot, l.ID))
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// removeOwnAlias undoes addOwnAlias.
func removeOwnAlias(l *layer) error {
	if l.GraphRoot == "" {
		return nil
	}
	return os.RemoveAll(ownAliasPath(l.GraphRoot, l.ID))
}
