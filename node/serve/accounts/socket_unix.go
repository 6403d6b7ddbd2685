//go:build linux || darwin

package accounts

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

func addrPortOf(a net.Addr) netip.AddrPort {
	tcp, _ := a.(*net.TCPAddr) // nil has the zero AddrPort
	at := tcp.AddrPort()
	return netip.AddrPortFrom(at.Addr().Unmap().WithZone(""), at.Port())
}

// checkConnected returns an error if c, or the connection that it wraps, has been reset.
func checkConnected(c net.Conn) error {
	switch c := c.(type) {
	case interface{ NetConn() net.Conn }:
		return checkConnected(c.NetConn())
	case syscall.Conn:
		raw, err := c.SyscallConn()
		if err != nil {
			return err
		}
		var peerErr error
		err = raw.Control(func(fd uintptr) { _, peerErr = syscall.Getpeername(int(fd)) })
		return errors.Join(err, peerErr)
	}
	return fmt.Errorf("a %T has no socket", c)
}

// socketOwners returns the user and group of the Unix socket at path. ok is false unless that group may connect to it.
func socketOwners(path string) (user, group uint32, ok bool) {
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil {
		return 0, 0, false
	}
	return s.Uid, s.Gid, s.Mode&unix.S_IFMT == unix.S_IFSOCK && s.Mode&unix.S_IWGRP != 0
}
