package httpapi

import (
	"net"
	"syscall"
)

// userOf returns the user id of the peer of a unix socket.
func userOf(c *net.UnixConn) (user int, known bool, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, false, err
	}
	var cred *syscall.Ucred
	if ctlErr := raw.Control(func(fd uintptr) {
		cred, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	}); ctlErr != nil {
		return 0, false, ctlErr
	}
	if err != nil {
		return 0, false, err
	}
	return int(cred.Uid), true, nil
}
