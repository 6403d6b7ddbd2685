//go:build unix

package main

import (
	"errors"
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

// becomeOwner makes root continue as the owner of dir, so that a service can read what the process writes there.
func becomeOwner(dir string) error {
	var owner syscall.Stat_t
	if err := syscall.Stat(dir, &owner); err != nil || os.Geteuid() != 0 || owner.Uid == 0 {
		return err
	}
	return errors.Join(syscall.Setgroups(nil), syscall.Setgid(int(owner.Gid)), syscall.Setuid(int(owner.Uid)))
}
