//go:build unix

package main

import (
	"os"
	"syscall"
)

// belongsToAnother reports whether dir exists and is owned by another user.
func belongsToAnother(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil {
		return false
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(owner.Uid) != os.Geteuid()
}
