//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// dirLock is an flock on the file "lock". The kernel lets go of it when the
// process ends, however it ends, so a crash leaves nothing to clean up. The
// file itself stays: removing it would let two processes hold two locks.
type dirLock struct {
	f        *os.File
	wrotePID bool
}

// locks is true because lockDir excludes other processes on this platform.
const locks = true

func lockDir(dir string) (*dirLock, error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening lock: %w", err)
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = &LockedError{Dir: dir, PID: readPID(f)}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &dirLock{f: f}, nil
}

// writePID writes this process's pid to the lock file, for LockedError. Taking the lock alone writes nothing.
func (l *dirLock) writePID() error {
	l.wrotePID = true
	if err := l.f.Truncate(0); err != nil {
		return fmt.Errorf("writing lock: %w", err)
	}
	if _, err := l.f.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0); err != nil {
		return fmt.Errorf("writing lock: %w", err)
	}
	return nil
}

func readPID(f *os.File) int {
	b := make([]byte, 20)
	n, _ := f.ReadAt(b, 0)
	pid, err := strconv.Atoi(string(bytes.TrimSpace(b[:n])))
	if err != nil || pid < 1 {
		return 0
	}
	return pid
}

// release unlocks the lock file and then closes it. Closing alone is not enough: a child process that is being forked
// has a copy of the descriptor, and would hold the lock until it execs.
func (l *dirLock) release() error {
	var err error
	if l.wrotePID {
		err = l.f.Truncate(0)
	}
	if err := errors.Join(err, syscall.Flock(int(l.f.Fd()), syscall.LOCK_UN), l.f.Close()); err != nil {
		return fmt.Errorf("releasing lock: %w", err)
	}
	return nil
}
