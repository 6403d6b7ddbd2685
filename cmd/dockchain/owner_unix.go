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

// actAsOwner is like becomeOwner, until the caller calls resume. It must do so after an error too.
func actAsOwner(dir string) (resume func() error, _ error) {
	var owner syscall.Stat_t
	group := os.Getegid()
	groups, err := os.Getgroups()
	if err := errors.Join(err, syscall.Stat(dir, &owner)); err != nil {
		return func() error { return nil }, err
	}
	resume = func() error {
		return errors.Join(syscall.Seteuid(0), syscall.Setegid(group), syscall.Setgroups(groups))
	}
	return resume, errors.Join(syscall.Setgroups(nil), syscall.Setegid(int(owner.Gid)), syscall.Seteuid(int(owner.Uid)))
}
