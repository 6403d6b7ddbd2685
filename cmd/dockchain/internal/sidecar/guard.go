package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/rootfs"
)

// Each sidecar and each guard of a machine holds a shared lock on its file.
const sidecarsLock, guardsLock = "sidecars", "guards"

const guardInterval = 2 * time.Second

// A guard repeats the last step of a sidecar while there is none, so that the machine follows a corrected image, or an
// uninstall. Kubernetes replaces a guard only once its successor runs, so a wrong image leaves the old one in place.
type guard struct {
	image     string
	locks     string
	successor func(context.Context) (successor, error)
	handOver  func(successor) error
	checkDir  func() error // fails if the container must be restarted
	log       *slog.Logger
}

func runGuard(ctx context.Context, o options, api apiServer, log *slog.Logger) error {
	return guard{
		image:     o.image,
		locks:     o.locks,
		successor: func(ctx context.Context) (successor, error) { return api.successor(ctx, o.daemonSet) },
		handOver:  func(next successor) error { return handOver(o, next, log) },
		checkDir: func() error {
			_, err := rootfs.ReadDir(o.hosts.Root, o.hosts.Dir) // the machine may have replaced it
			return err
		},
		log: log,
	}.run(ctx)
}

// run works until ctx ends. The machine's last guard goes on beyond that while the next image has not started there,
// because nothing else could restore containerd's files.
func (g guard) run(ctx context.Context) error {
	lock, err := lockFile(filepath.Join(g.locks, guardsLock), unix.LOCK_SH)
	if err != nil {
		return err
	}
	defer lock.Close()
	var next, applied successor
	for wanted := time.Now(); ; time.Sleep(guardInterval) {
		if err := g.checkDir(); err != nil {
			return err
		}
		stopping := ctx.Err() != nil
		if !stopping {
			wanted = time.Now()
			if !g.withoutSidecar(func() {}) {
				applied = successor{}
				continue
			}
		}
		current, err := g.successor(context.WithoutCancel(ctx))
		if err == nil {
			next = current
		}
		if err == nil && next != applied && (next.none || next.takesLock) {
			g.withoutSidecar(func() {
				if err = g.handOver(next); err == nil {
					applied = next
				}
			})
		}
		if err != nil {
			g.log.Warn("will retry", "err", err)
		}
		isDone := stopping && (err == nil || time.Since(wanted) > shutdownTimeout)
		if isDone && (!next.takesLock || next.image == g.image || !isOnlyHolder(lock)) {
			return nil
		}
	}
}

// withoutSidecar calls f unless a sidecar runs, and reports whether it did. A new sidecar waits for f.
func (g guard) withoutSidecar(f func()) bool {
	lock, err := lockFile(filepath.Join(g.locks, sidecarsLock), unix.LOCK_EX|unix.LOCK_NB)
	if err != nil {
		return false
	}
	defer lock.Close()
	f()
	return true
}

// isOnlyHolder gives up a shared lock, and reports whether nobody else holds one.
func isOnlyHolder(lock *os.File) bool {
	err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	return errors.Join(err, unix.Flock(int(lock.Fd()), unix.LOCK_UN)) == nil
}

// lockFile opens a file that only root can lock, and calls flock(2) with how.
func lockFile(path string, how int) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), how); err != nil {
		return nil, errors.Join(fmt.Errorf("locking %s: %w", path, err), f.Close())
	}
	return f, nil
}
