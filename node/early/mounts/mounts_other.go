//go:build !linux

package mounts

import (
	"context"
	"fmt"
	"log/slog"
)

// Check returns [ErrCannot], because only Linux can mount layers.
func Check(string) error { return fmt.Errorf("%w: it does not run Linux", ErrCannot) }

// Run returns [ErrCannot] on this platform.
func Run(context.Context, Node, Config, *slog.Logger) error { return Check("") }

// CheckUnused returns nil, because no layers are mounted on this platform.
func CheckUnused(_, _ string) error { return nil }

// Remove runs the callback named first and returns its error. There is nothing to unmount on this platform.
func Remove(_ string, first func() error) error { return first() }

// MakeStore returns [ErrCannot] on this platform.
func MakeStore(dir string) error { return Check(dir) }

// CheckSnapshotsUnused returns nil, because there are no snapshots on this platform.
func CheckSnapshotsUnused(string) error { return nil }

// RemoveSnapshots does nothing on this platform.
func RemoveSnapshots(string) error { return nil }

// RemoveIncomplete does nothing, because no image starts early here.
func RemoveIncomplete(context.Context, string, string) ([]string, error) { return nil, nil }

// UnmountComplete does nothing on this platform.
func UnmountComplete(string) error { return nil }
