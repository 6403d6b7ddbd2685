//go:build !linux

package testenv

// UseHugePages does nothing on this system.
func UseHugePages() {}
