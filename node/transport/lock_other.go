//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package transport

import (
	"context"
	"os"
)

// lockLayout is a no-op on this platform, so exports into one directory must not run concurrently.
func lockLayout(context.Context, *os.Root) (unlock func() error, err error) {
	return func() error { return nil }, nil
}

// lockPart is a no-op on this platform.
func lockPart(*os.File) (unlock func()) { return func() {} }

// removeIfUnlocked keeps the file, because without locks it may belong to a running export.
func removeIfUnlocked(string) {}
