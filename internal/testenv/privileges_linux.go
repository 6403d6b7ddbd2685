package testenv

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// Unprivileged calls f without capabilities, so that file permissions apply to root as to any other user. Goroutines
// that f starts keep their capabilities.
func Unprivileged(t testing.TB, f func()) {
	t.Helper()
	runtime.LockOSThread() // capabilities belong to a thread
	defer runtime.UnlockOSThread()
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var saved [2]unix.CapUserData
	if err := unix.Capget(&header, &saved[0]); err != nil {
		t.Fatalf("reading capabilities: %v", err)
	}
	none := saved
	none[0].Effective, none[1].Effective = 0, 0
	if err := unix.Capset(&header, &none[0]); err != nil {
		t.Fatalf("dropping capabilities: %v", err)
	}
	defer func() {
		if err := unix.Capset(&header, &saved[0]); err != nil {
			t.Errorf("restoring capabilities: %v", err)
		}
	}()
	f()
}
