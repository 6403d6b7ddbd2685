package congestion

import (
	"net"
	"syscall"
	"testing"
	"time"
)

// onSockets calls f with the descriptors of a listener from Listen, and of a connection that it accepted.
func onSockets(t *testing.T, f func(listening, accepted uintptr)) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	l, err := Listen(nil, "127.0.0.1:0")
	check(err)
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	check(err)
	defer client.Close()
	server, err := l.Accept()
	check(err)
	defer server.Close()

	listening, err := l.(listener).Listener.(syscall.Conn).SyscallConn()
	check(err)
	accepted, err := server.(*net.TCPConn).SyscallConn()
	check(err)
	check(listening.Control(func(a uintptr) { check(accepted.Control(func(b uintptr) { f(a, b) })) }))
}

func TestConnectionsBeginWithoutBBR(t *testing.T) {
	onSockets(t, func(listening, _ uintptr) {
		if got := algorithm(listening); got == "" || got == "bbr" {
			t.Errorf("the listener passes on %q to its connections", got)
		}
	})
}

func TestOnlyDistantPeersGetBBR(t *testing.T) {
	onSockets(t, func(_, fd uintptr) {
		distant := "bbr"
		if setAlgorithm(fd, distant) != nil {
			distant = "reno" // this kernel lacks or forbids BBR
		}
		if err := setAlgorithm(fd, "reno"); err != nil {
			t.Fatal(err)
		}
		avoidBBR(fd)
		useBBRFrom(fd, time.Hour)
		if got := algorithm(fd); got != "reno" {
			t.Errorf("a nearby peer got %q, want the socket's earlier setting", got)
		}
		useBBRFrom(fd, 0)
		if got := algorithm(fd); got != distant {
			t.Errorf("a distant peer got %q, want %q", got, distant)
		}
	})
}
