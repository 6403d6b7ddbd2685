package datadir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"github.com/dockchains/dockchain/internal/filesys"
)

const socketFile = "api.sock"

// SocketPath returns the path of the API socket of the data directory home. The socket is in home, unless
// [ListenSocket] had to put it elsewhere.
func SocketPath(home string) string {
	inside := filepath.Join(home, socketFile)
	if isSocket(inside) {
		return inside
	}
	if outside, err := outsideSocket(home); err == nil && isOwnDir(filepath.Dir(outside)) && isSocket(outside) {
		return outside
	}
	return inside
}

// ListenSocket opens the API socket of home with listen. If home's file system has no sockets, as exFAT has none, it
// uses a private directory in /tmp. The caller holds the data directory's lock.
func ListenSocket(home string, listen func(path string) (net.Listener, error)) (net.Listener, error) {
	inside := filepath.Join(home, socketFile)
	ln, err := listen(inside)
	if !lacksSockets(err) {
		return ln, err
	}
	_ = os.Remove(inside) // FUSE drivers create a regular file before they fail
	outside, err := outsideSocket(home)
	if err != nil {
		return nil, err
	}
	dir := filepath.Dir(outside)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("%s cannot hold a socket: %w", home, err)
	}
	if !isOwnDir(dir) {
		return nil, fmt.Errorf("%s cannot hold a socket, and other users have access to %s: remove it", home, dir)
	}
	return listen(outside)
}

// lacksSockets reports whether err is one of the errors with which file systems refuse to create a socket.
func lacksSockets(err error) bool {
	return errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EIO) || errors.Is(err, errors.ErrUnsupported)
}

// outsideSocket returns the path of the API socket for a data directory, home, whose file system does not support
// sockets. It ignores $TMPDIR, which may differ between the node and its clients.
func outsideSocket(home string) (string, error) {
	home, err := filepath.Abs(home)
	if err != nil {
		return "", err
	}
	if home, err = filepath.EvalSymlinks(home); err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(home))
	return fmt.Sprintf("/tmp/dockchain-sockets-%d/%x.sock", os.Geteuid(), sum[:16]), nil
}

func isSocket(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().Type() == fs.ModeSocket
}

// isOwnDir reports whether path is a directory, not a link, to which only this user has access.
func isOwnDir(path string) bool {
	info, err := os.Lstat(path)
	if err != nil {
		return false
	}
	user, _ := ownerOf(info)
	return info.IsDir() && filesys.IsPrivate(info.Mode()) && user == os.Geteuid()
}
