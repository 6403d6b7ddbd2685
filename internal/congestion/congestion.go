// Package congestion chooses the congestion control of a TCP connection by its round-trip time.
//
// Distant peers get BBR, because 1% packet loss leaves CUBIC a few per cent of such a link. Nearby peers do not,
// because BBR's pacing can halve the throughput of sendfile there. Linux keeps pacing a connection that began with
// BBR even after a switch, so connections begin without it ([Control]), and switch to it later ([Adapt]).
//
// All of this is best effort, and does nothing on other systems. Without CAP_NET_ADMIN, a process can choose only the
// algorithms in net.ipv4.tcp_allowed_congestion_control.
package congestion

import (
	"net"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
)

// farRoundTrip is the round-trip time from which a connection uses BBR.
const farRoundTrip = 5 * time.Millisecond

// Control replaces BBR on a socket that is not yet connected. It leaves any other default of the system in place. Use
// it in a [net.Dialer] or [net.ListenConfig], and call [Adapt] on each connection.
func Control(_, _ string, socket syscall.RawConn) error {
	return socket.Control(avoidBBR)
}

// Adapt switches c to BBR if its peer is distant.
func Adapt(c *net.TCPConn) {
	if socket, err := c.SyscallConn(); err == nil {
		_ = socket.Control(func(fd uintptr) { useBBRFrom(fd, farRoundTrip) }) // fails only if c is closed
	}
}

// Listen listens on a TCP address, and applies [Control] and [Adapt]. The listener accepts plain [net.TCPConn] values,
// so sendfile works.
func Listen(stack sockets.Stack, addr string) (net.Listener, error) {
	config := net.ListenConfig{Control: Control}
	config.SetMultipathTCP(false) // MPTCP sockets support fewer options
	l, err := sockets.OrSystem(stack).Listen(config, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return listener{l}, nil
}

// listener calls Adapt on each connection that it accepts.
type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if socket, ok := c.(*net.TCPConn); ok {
		Adapt(socket)
	}
	return c, err
}
