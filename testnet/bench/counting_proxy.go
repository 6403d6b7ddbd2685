package main

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
)

// A countingProxy is a TCP proxy that counts the bytes it forwards in both directions.
type countingProxy struct {
	listener net.Listener
	target   string // host:port to which connections are forwarded
	multi    string // multiaddr of the target
	port     string // TCP port to which connections are forwarded
	bytes    atomic.Int64
}

// newCountingProxy starts a proxy for the host at the loopback multiaddr addr.
func newCountingProxy(addr string) (*countingProxy, error) {
	port, err := tcpPort(addr)
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	c := &countingProxy{listener: l, target: net.JoinHostPort("127.0.0.1", port), multi: addr, port: port}
	go c.accept()
	return c, nil
}

// addr returns the multiaddr that reaches the target through the proxy.
func (c *countingProxy) addr() string {
	_, mine, _ := net.SplitHostPort(c.listener.Addr().String())
	return strings.Replace(c.multi, "/tcp/"+c.port, "/tcp/"+mine, 1)
}

func (c *countingProxy) close() { _ = c.listener.Close() }

func (c *countingProxy) accept() {
	for {
		from, err := c.listener.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", c.target)
		if err != nil {
			_ = from.Close()
			continue
		}
		go c.pass(from, to)
		go c.pass(to, from)
	}
}

// pass copies and counts data until either connection closes, and then closes both.
func (c *countingProxy) pass(to, from net.Conn) {
	_, _ = io.Copy(to, io.TeeReader(from, c))
	_ = to.Close()
	_ = from.Close()
}

// Write adds len(b) to the byte count.
func (c *countingProxy) Write(b []byte) (int, error) {
	c.bytes.Add(int64(len(b)))
	return len(b), nil
}
