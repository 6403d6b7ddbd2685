package datadir

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
)

// chownLike recursively sets the owner of dir to the owner of the path like. It acts only for root, who may be
// restoring the data of a service or of another user.
func chownLike(like, dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(like)
	if err != nil {
		return err
	}
	user, group := ownerOf(info)
	if user == 0 {
		return nil
	}
	return walkTrusted(dir, func(path string, e fs.DirEntry) error {
		if e.IsDir() {
			return os.Chown(path, user, group)
		}
		return os.Lchown(path, user, group)
	})
}

// walkTrusted calls fn for dir and everything below it, following the links that checkLinkOwner accepts.
func walkTrusted(dir string, fn func(path string, e fs.DirEntry) error) error {
	return filesys.WalkTree(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := checkLinkOwner(path); err != nil {
			return err
		}
		return fn(path, e)
	})
}

// checkLinkOwner returns an error if path is another user's symlink whose target has a different owner. With such a
// link, a service account could trick root into deleting or chowning any folder. Each link of a chain is checked.
func checkLinkOwner(path string) error {
	link, err := os.Lstat(path)
	if err != nil || link.Mode().Type() != fs.ModeSymlink {
		return err
	}
	target, err := os.Stat(path)
	if err != nil {
		return err
	}
	maker, _ := ownerOf(link)
	if owner, _ := ownerOf(target); maker != 0 && maker != os.Geteuid() && maker != owner {
		return fmt.Errorf("the link %s and its target have different owners: %w", path, fs.ErrPermission)
	}
	next, err := os.Readlink(path)
	if err != nil {
		return err
	}
	if dir, _ := filepath.Split(path); !filepath.IsAbs(next) {
		next = dir + next // filepath.Join would resolve ".." wrongly behind a link
	}
	return checkLinkOwner(next)
}
