//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package transport

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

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
