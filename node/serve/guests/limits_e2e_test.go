//go:build e2e

package guests

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

// Connections that never finish a request are bounded, and neither keep a guest out nor end a download.
func TestHalfOpenConnections(t *testing.T) {
	t.Parallel()
	const size = 32 << 20
	d := openDoor(t, Config{Patience: time.Minute}, size, &kv.Mem{})
	download := d.dial("127.0.0.1", get(d.layerPath(), "192.0.2.1"))
	await(t, "the download", func() bool { _, n := d.Sent(); return n == 1 })
	var flood []net.Conn
	for i := range 10_000 {
		if flood = append(flood, d.dial("127.0.0.1", "GET / HT")); i >= 2*maxConns { // the test has a limit of files too
			flood[i-2*maxConns].Close()
		}
	}
	if b, _ := io.ReadAll(d.dial("127.0.0.1", get(manifestPath, "192.0.2.2"))); !strings.HasPrefix(string(b), "HTTP/1.1 200") {
		t.Errorf("a guest gets %.100q", b)
	}
	d.conns.mu.Lock()
	open := len(d.conns.open)
	d.conns.mu.Unlock()
	if n, _ := io.Copy(io.Discard, download); open > maxConns || n < size {
		t.Errorf("%d connections are open, and the download has %d bytes", open, n)
	}
}
