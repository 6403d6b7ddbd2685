package main

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/cmd/internal/rootfs"
)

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

// run works until ctx ends. The machine's last guard goes on beyond that while the next sidecar has not started
// there, because nothing else could restore containerd's files.
func (g guard) run(ctx context.Context) error {
	lock, err := lockFile(filepath.Join(g.locks, guardsLock), unix.LOCK_SH)
	if err != nil {
		return err
	}
	defer unlock(lock)
	var next, applied successor
	var isAlone bool // no sidecar has run since before ctx ended
	for wanted := time.Now(); ; time.Sleep(guardInterval) {
		if err := g.checkDir(); err != nil {
			return err
		}
		stopping := ctx.Err() != nil
		isAlone = (isAlone || !stopping) && g.withoutSidecar(func() {})
		if !stopping {
			wanted = time.Now()
			if !isAlone {
				applied = successor{}
				continue
			}
		}
		current, err := awaitSuccessor(context.WithoutCancel(ctx), g.successor, g.log)
		if stopping && errors.Is(err, errRefused) {
			return leave(lock, func() error { return g.handOver(successor{none: true}) })
		}
		if err == nil {
			next = current
		}
		if err == nil && next != applied {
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
		isNeeded := next.image != "" && (isAlone || next.image != g.image)
		if isDone && (!isNeeded || !isOnlyHolder(lock)) {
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
	defer unlock(lock)
	f()
	return true
}
