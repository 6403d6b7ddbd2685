package accounts

import (
	"crypto/tls"
	"io"
	"net"
	"net/netip"
	"os"
	"testing"
)

func listen(t *testing.T, addr string) (net.Listener, *socketTable) {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	table, err := openSocketTable(l.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = table.close() })
	return l, table
}

// connect connects to l from the address from, and returns both ends.
func connect(t *testing.T, l net.Listener, from netip.AddrPort) (client *net.TCPConn, accepted net.Conn) {
	t.Helper()
	client, err := net.DialTCP("tcp", net.TCPAddrFromAddrPort(from), l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	if accepted, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = accepted.Close() })
	return client, accepted
}

var anyPort = netip.MustParseAddrPort("127.0.0.1:0")

// awaitEnd waits until the kernel has told c that its client has closed or reset the connection.
func awaitEnd(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

func reset(c *net.TCPConn) error {
	_ = c.SetLinger(0)
	return c.Close()
}

func TestClientOf(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		end     func(*net.TCPConn) error
		isFound bool
	}{
		{"open", nil, true},
		{"half closed", (*net.TCPConn).CloseWrite, true},
		{"closed", (*net.TCPConn).Close, false}, // the kernel reports root
		{"reset", reset, false},
	} {
		l, table := listen(t, "127.0.0.1:0")
		client, accepted := connect(t, l, anyPort)
		if tt.end != nil {
			if err := tt.end(client); err != nil {
				t.Fatal(err)
			}
			awaitEnd(accepted)
		}
		for _, c := range []net.Conn{accepted, tls.Server(accepted, nil)} {
			s, err := table.clientOf(c)
			isOurs := err == nil && int(s.uid) == os.Geteuid() && s.isInThisProcess()
			if isOurs != tt.isFound || (err == nil) != tt.isFound {
				t.Errorf("%s: clientOf(%T) = %+v, %v; want it found: %t", tt.name, c, s, err, tt.isFound)
			}
		}
	}
}

// A client that has reset its connection does not pass for the next socket with its address.
//
// It is not parallel, because other tests start programs. Between fork and exec, a child keeps closed sockets open.
func TestClientOfAfterReuse(t *testing.T) {
	l, table := listen(t, "127.0.0.1:0")
	// No other test has this address, so none can take the port meanwhile.
	first, accepted := connect(t, l, netip.MustParseAddrPort("127.59.0.1:0"))
	from := addrPortOf(first.LocalAddr())
	if err := reset(first); err != nil {
		t.Fatal(err)
	}
	awaitEnd(accepted)

	listener, _ := listen(t, from.String())
	if s, err := table.clientOf(accepted); err == nil {
		t.Errorf("a listener counts as the client: %+v", s)
	}
	_ = listener.Close()

	_, second := connect(t, l, from)
	if s, err := table.clientOf(accepted); err == nil {
		t.Errorf("a later connection counts as the client: %+v", s)
	}
	if _, err := table.clientOf(second); err != nil {
		t.Errorf("the later connection: %v", err)
	}
}

func TestClientOfComparesAddresses(t *testing.T) {
	t.Parallel()
	l, table := listen(t, "127.0.0.1:0")
	first, one := connect(t, l, netip.MustParseAddrPort("127.59.0.2:0"))
	_, other := connect(t, l, netip.AddrPortFrom(netip.MustParseAddr("127.59.0.3"), addrPortOf(first.LocalAddr()).Port()))
	a, errA := table.clientOf(one)
	b, errB := table.clientOf(other)
	if errA != nil || errB != nil || a.inode == b.inode {
		t.Errorf("two clients with one port are %+v, %v and %+v, %v", a, errA, b, errB)
	}
}

// It is not parallel, for the same reason as TestClientOfAfterReuse.
func TestOpenSocketTableNeedsItsListener(t *testing.T) {
	l, _ := listen(t, "127.59.0.4:0")
	_ = l.Close()
	if _, err := openSocketTable(l.Addr()); err == nil {
		t.Error("the table has found a socket that does not exist")
	}
}
