//go:build !linux

package mounts

import (
	"context"
	"fmt"
	"log/slog"
)

// Check says that only Linux can mount layers.
func Check() error { return fmt.Errorf("%w: it does not run Linux", ErrCannot) }

// Run fails as Check does.
func Run(context.Context, Node, Config, *slog.Logger) error { return Check() }

// CheckUnused finds nothing in use.
func CheckUnused(_, _ string) error { return nil }

// Remove has nothing to remove.
func Remove(_ string, first func() error) error { return first() }

// MakeStore fails as Check does.
func MakeStore(string) error { return Check() }
