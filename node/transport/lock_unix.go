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

// lockRetryInterval is the pause between two tries.
const lockRetryInterval = 25 * time.Millisecond

// lockLayout waits until nobody else writes into the directory. It is an flock on the
// directory itself: no file is left behind, and the kernel lets go of it when the process
// ends, however it ends. Where a file system has none, as some network file systems, there
// is no lock.
func lockLayout(ctx context.Context, r *os.Root) (unlock func() error, err error) {
	dir, err := r.Open(".")
	if err != nil {
		return nil, err
	}
	for {
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			return func() error {
				// Before it is closed: a child that is being forked has a copy.
				_ = syscall.Flock(int(dir.Fd()), syscall.LOCK_UN)
				return dir.Close()
			}, nil
		}
		if !retry.Sleep(ctx, lockRetryInterval) {
			return nil, errors.Join(context.Cause(ctx), dir.Close())
		}
	}
}
