//go:build !linux

package store

// A readaheadGuard has nothing to do here. On Linux, it keeps small commits from writing large folios.
type readaheadGuard struct{}

func (*readaheadGuard) update(string) {}
