package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	// Each sidecar and each guard of a machine holds a shared lock on its file.
	sidecarsLock, guardsLock = "sidecars", "guards"
	// leavingLock orders pods that end together, which could otherwise each rely on the other.
	leavingLock = "leaving"
)

// leave gives up a pod's shared lock, and calls ifLast unless another sidecar or guard runs on the machine. New ones
// wait for ifLast.
func leave(own *os.File, ifLast func() error) error {
	dir := filepath.Dir(own.Name())
	turn, err := lockFile(filepath.Join(dir, leavingLock), unix.LOCK_EX)
	if err != nil {
		return err
	}
	defer unlock(turn)
	if err := unix.Flock(int(own.Fd()), unix.LOCK_UN); err != nil {
		return err
	}
	for _, name := range []string{sidecarsLock, guardsLock} {
		lock, err := lockFile(filepath.Join(dir, name), unix.LOCK_EX|unix.LOCK_NB)
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil
		}
		if err != nil {
			return err
		}
		defer unlock(lock)
	}
	return ifLast()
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

// unlock releases a lock and closes its file. Closing alone would leave the lock to a process that is being forked.
func unlock(f *os.File) {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN)
	_ = f.Close()
}
