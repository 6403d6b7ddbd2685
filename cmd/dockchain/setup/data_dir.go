package setup

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/dockchains/dockchain/internal/filesys"
)

// ErrOthersData means that a directory is not empty and belongs to another user. Nothing was changed.
var ErrOthersData = errors.New("it belongs to another user")

// DataDirectory creates dir with mode 0700, owned by the uid user. An existing empty directory is taken over: a crash
// or the container runtime may have left it. So is a new disk, which has only lost+found.
func DataDirectory(dir string, user int) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return wrapPermission(err)
	}
	// Check the owner before opening dir, which root cannot do without capabilities.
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
	if entries, err := filesys.ListDir(dir); err != nil {
		return wrapPermission(err)
	} else if len(entries) > 0 {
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
