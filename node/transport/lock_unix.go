//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package transport

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/retry"
)

// lockRetryInterval is the pause between attempts to lock an OCI layout directory.
const lockRetryInterval = 25 * time.Millisecond

// lockLayout waits for an exclusive flock on the directory itself. This leaves no lock file, and the kernel releases
// it when the process dies. On file systems without flock, such as some network ones, it succeeds without locking.
func lockLayout(ctx context.Context, r *os.Root) (unlock func() error, err error) {
	dir, err := r.Open(".")
	if err != nil {
		return nil, err
	}
	for {
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			return func() error {
				// Unlock explicitly: a child being forked has a copy of the descriptor.
				_ = syscall.Flock(int(dir.Fd()), syscall.LOCK_UN)
				return dir.Close()
			}, nil
		}
		if !retry.Sleep(ctx, lockRetryInterval) {
			return nil, errors.Join(context.Cause(ctx), dir.Close())
		}
	}
}

// lockPart takes a flock on f that lasts until unlock, even if f is closed. On file systems without flock it does
// nothing, and neither does removeIfUnlocked.
func lockPart(f *os.File) (unlock func()) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return func() {}
	}
	err = syscall.EINTR
	for errors.Is(err, syscall.EINTR) {
		err = syscall.Flock(fd, syscall.LOCK_EX)
	}
	return func() { _ = syscall.Close(fd) }
}

// removeIfUnlocked removes the file at path, unless lockPart holds it.
func removeIfUnlocked(path string) {
	f, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0) // NFS locks only writable files
	if err != nil {
		return
	}
	defer f.Close()
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		_ = os.Remove(path)
	}
}
