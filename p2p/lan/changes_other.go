//go:build !linux

package lan

import "context"

// changes returns nil on this platform, so Watch polls the interfaces.
func changes(context.Context) <-chan struct{} { return nil }
