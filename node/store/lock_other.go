//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package store

// dirLock is a no-op on this platform, where Badger's own directory lock is used.
type dirLock struct{}

// locks is false because lockDir does not exclude other processes on this platform.
const locks = false

func lockDir(string) (*dirLock, error) { return &dirLock{}, nil }

func (*dirLock) writePID() error { return nil }

func (*dirLock) release() error { return nil }

func (*dirLock) isStamped() bool { return false }

func (*dirLock) sync() error { return nil }

func (*dirLock) wasAbandoned() bool { return false }

// WasCopiedOpen returns false, because this platform has no lock file.
func WasCopiedOpen(string) bool { return false }
