//go:build !unix

package filesys

// OnDifferentMounts returns false on this platform.
func OnDifferentMounts(_, _ string) bool { return false }
