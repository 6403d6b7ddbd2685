//go:build !linux && !darwin

package datadir

func chownLike(string, string) error { return nil }
