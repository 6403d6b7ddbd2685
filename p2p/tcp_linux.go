package p2p

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// setSharePort lets other sockets of this user that want it too use the port.
func setSharePort(fd uintptr) error {
	return errors.Join(
		unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1))
}

// farRoundTrip is where a far link begins.
const farRoundTrip = 5 * time.Millisecond

// setUp bounds how long bytes may stay unacknowledged, and chooses how the connection is
// controlled, where the kernel has it and lets this user have it. Far away that is BBR: a
// loss of a percent would leave a few per cent of the link to the usual control. Near it is
// the usual one: BBR waits between packets, which costs a quarter of the rate and more CPU
// where nothing is in the way.
func setUp(fd uintptr) error {
	err := unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(ackTimeout.Milliseconds()))
	info, ierr := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if ierr != nil {
		return errors.Join(err, ierr)
	}
	control := "cubic"
	if time.Duration(info.Rtt)*time.Microsecond >= farRoundTrip {
		control = "bbr"
	}
	return errors.Join(err, unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, control))
}

// sendFile writes head and then n bytes of a file from off on, in the packets of one
// another, and says how many bytes went out.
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
				return false // until there is room
			case errors.Is(failed, unix.EINTR):
				failed = nil
			}
		}
		return true
	})
	return sent, errors.Join(err, failed)
}

// portTaken says that a dial could not leave from the port it was to.
func portTaken(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EADDRNOTAVAIL)
}
