//go:build linux || darwin

package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// chownLike recursively sets the owner of dir to the owner of the path like. It acts only for root, who may be
// restoring the data of a service or of another user.
func chownLike(like, dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	user, group, err := ownerOf(like)
	if err != nil {
		return err
	}
	if user == 0 {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, user, group)
	})
}

func ownerOf(dir string) (user, group int, err error) {
	info, err := os.Stat(dir)
	if err != nil {
		return 0, 0, err
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(st.Uid), int(st.Gid), nil
	}
	return 0, 0, nil
}
