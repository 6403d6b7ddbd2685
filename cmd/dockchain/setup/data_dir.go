package setup

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// ErrOthersData: a folder has files, and belongs to somebody else. Nothing was changed.
var ErrOthersData = errors.New("it belongs to another user")

// DataDirectory makes a directory for a user alone. One that is there and empty is given to
// the user: it may be left from a crash before that, or made by whoever starts containers.
func DataDirectory(dir string, user int) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return wrapPermission(err)
	}
	// Without looking into it, which root may not do without capabilities.
	if info, err := os.Stat(dir); err != nil || ownerOf(info) == user {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return wrapPermission(err)
	}
	defer d.Close()
	info, err := d.Stat()
	if err != nil {
		return err
	}
	if names, _ := d.Readdirnames(1); len(names) > 0 {
		return fmt.Errorf("%s: %w: it has files and belongs to user %d, not to user %d", dir, ErrOthersData, ownerOf(info), user)
	}
	return wrapPermission(errors.Join(d.Chmod(0o700), d.Chown(user, user)))
}

func ownerOf(info os.FileInfo) int {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(s.Uid)
	}
	return -1
}
