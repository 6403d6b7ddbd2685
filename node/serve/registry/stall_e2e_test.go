//go:build e2e

package registry

import (
	"io"
	"net"
	"runtime"
	"testing"
	"time"
)

// Clients that stop sending or receiving are disconnected.
func TestSlowClientsAreCut(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(c *Config) { c.Stall = 2 * time.Second })
	d := f.pushBlob("a/b", make([]byte, 32<<20))
	loc := f.begin("a/b", "")
	for name, request := range map[string]string{
		"a push":     "PATCH " + loc + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\nsome",
		"a manifest": "PUT /v2/a/b/manifests/v1 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n{",
		"a pull":     "GET /v2/a/b/blobs/" + d.String() + " HTTP/1.1\r\nHost: localhost\r\n\r\n",
	} {
		conn, err := net.Dial("tcp", f.server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(conn, request); err != nil {
			t.Fatal(err)
		}
		awaitIdle(t, name, f)
		conn.Close()
	}
	if a := f.want(f.do("GET", loc, nil), 204); a.header.Get("Range") != "0-3" {
		t.Errorf("what came is not kept: %v", a.header)
	}
}

// awaitIdle waits until a request was seen and none is served any more.
func awaitIdle(t *testing.T, name string, f *fixture) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for began := false; ; runtime.Gosched() {
		n := len(f.registry.requests)
		began = began || n > 0
		if began && n == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s goes on for ever", name)
		}
	}
}
