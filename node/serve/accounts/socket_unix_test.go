//go:build linux || darwin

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
		{"closed", (*net.TCPConn).Close, false}, // Linux reports root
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
			isOurs := err == nil && int(s.uid) == os.Geteuid()
			if isOurs != tt.isFound || (err == nil) != tt.isFound {
				t.Errorf("%s: clientOf(%T) = %+v, %v; want it found: %t", tt.name, c, s, err, tt.isFound)
			}
		}
	}
}
