package p2p

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// setSharePort sets SO_REUSEADDR and SO_REUSEPORT.
func setSharePort(fd uintptr) error {
	return errors.Join(
		unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1))
}

// setAckTimeout sets TCP_USER_TIMEOUT, which closes a connection whose data stays unacknowledged.
func setAckTimeout(fd uintptr) error {
	return unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(ackTimeout.Milliseconds()))
}

// sendFile writes head with MSG_MORE, then n bytes of f from offset off with sendfile(2). It returns the bytes
// written.
func sendFile(c *net.TCPConn, head []byte, f *os.File, off, n int64) (sent int64, err error) {
	out, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	in, err := f.SyscallConn()
	if err != nil {
		return 0, err
	}
	var failed error
	err = out.Write(func(to uintptr) (done bool) {
		for failed == nil && len(head)+int(n) > 0 {
			var k int
			if len(head) > 0 {
				k, failed = unix.SendmsgN(int(to), head, nil, nil, unix.MSG_MORE|unix.MSG_NOSIGNAL)
				head = head[max(k, 0):]
			} else if err := in.Control(func(from uintptr) { k, failed = unix.Sendfile(int(to), int(from), &off, int(n)) }); err != nil {
				failed = err
			} else if n -= int64(max(k, 0)); k == 0 && failed == nil {
				failed = io.ErrUnexpectedEOF
			}
			sent += int64(max(k, 0))
			switch {
			case errors.Is(failed, unix.EAGAIN):
				failed = nil
				return false // wait until the socket is writable
			case errors.Is(failed, unix.EINTR):
				failed = nil
			}
		}
		return true
	})
	return sent, errors.Join(err, failed)
}

// portTaken reports whether a dial failed because its source port was unavailable.
func portTaken(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EADDRNOTAVAIL)
}
