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
