//go:build !unix

package dirtree

// OnDifferentMounts returns false on this platform.
func OnDifferentMounts(_, _ string) bool { return false }
