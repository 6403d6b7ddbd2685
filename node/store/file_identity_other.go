//go:build darwin || freebsd || netbsd || openbsd || dragonfly

package store

import "os"

// fileIdentity returns "", because a file cannot be told from its copies here.
func fileIdentity(*os.File) string { return "" }
