//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/internal/durable"
)

// dirLock is an flock on the file "lock". The kernel lets go of it when the
// process ends, however it ends, so a crash leaves nothing to clean up. The
// file itself stays: removing it would let two processes hold two locks.
type dirLock struct {
	f        *os.File
	wrotePID bool
}

const (
	// pidSize is the length of the lock file's first line, which has the pid.
	pidSize = 20
	// lockStamp is the second line. Programs that do not maintain the pureCacheFile truncate the lock file before they
	// write a record, and so remove the stamp.
	lockStamp = "maintains pure-cache\n"
	// identitySize is the length of the third line. While the database is open, it has the pid and the lock file's own
	// fileIdentity. An earlier version may have left the line as it was, so it counts only if both pids agree.
	identitySize = 64
)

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
	if err := l.write(strconv.Itoa(os.Getpid()), fileIdentity(l.f)); err != nil {
		return fmt.Errorf("writing lock: %w", err)
	}
	return nil
}

func (l *dirLock) write(pid, identity string) error {
	lines := fmt.Appendf(nil, "%-*s\n%s%-*s\n", pidSize-1, pid, lockStamp, identitySize-1, pid+" "+identity)
	_, err := l.f.WriteAt(lines, 0)
	return err
}

// isStamped reports whether the last program that opened the database has left the lockStamp.
func (l *dirLock) isStamped() bool {
	b := make([]byte, len(lockStamp))
	n, _ := l.f.ReadAt(b, pidSize)
	return string(b[:n]) == lockStamp
}

// wasAbandoned reports whether the last process ended, or was copied, with the database open. Call it before writePID.
func (l *dirLock) wasAbandoned() bool { return readPID(l.f) != 0 }

// WasCopiedOpen reports whether the database in dir is known to be a copy of one that was not closed. Opening it
// removes the evidence.
func WasCopiedOpen(dir string) bool {
	f, err := os.Open(filepath.Join(dir, "lock"))
	if err != nil {
		return false
	}
	defer f.Close()
	b := make([]byte, identitySize)
	n, _ := f.ReadAt(b, int64(pidSize+len(lockStamp)))
	original, ok := strings.CutPrefix(strings.TrimSpace(string(b[:n])), strconv.Itoa(readPID(f))+" ")
	current := fileIdentity(f)
	return ok && n == identitySize && current != "" && current != original
}

func (l *dirLock) sync() error { return durable.Sync(l.f) }

func readPID(f *os.File) int {
	b := make([]byte, pidSize)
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
	if l.wrotePID {
		_ = l.write("", "") // the pid is advisory, and the disk may be full
	}
	if err := errors.Join(syscall.Flock(int(l.f.Fd()), syscall.LOCK_UN), l.f.Close()); err != nil {
		return fmt.Errorf("releasing lock: %w", err)
	}
	return nil
}
