package guests

import (
	"bufio"
	"io"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

// A download beyond the limits gets its header and a trickle of bytes, and the rest when a slot is free.
func TestFurtherDownloadsAreSlowed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ own, others int }{
		"address at its limit": {maxRequestsPerAddress, 0},
		"server at its limit":  {1, maxRequests - 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const size, trickled, guest = 8 << 20, 3 * trickleSize, "192.0.2.1"
			d := openDoor(t, Config{Patience: time.Second}, size, &kv.Mem{})
			for range c.others {
				d.slots <- struct{}{}
			}
			var running *slot
			for range c.own {
				running = &slot{server: d.Server, from: d.visitors.get(netip.MustParseAddr(guest))}
				running.await(t.Context())
			}
			if got := running.nextChunk() * int64(c.own); got != chunkSize {
				t.Errorf("the address must read %d bytes before the deadline, want %d", got, chunkSize)
			}

			res, err := http.ReadResponse(bufio.NewReader(d.dial("127.0.0.1", get(d.layerPath(), guest))), nil)
			if err != nil || res.StatusCode != http.StatusOK {
				t.Fatalf("got %+v, %v", res, err)
			}
			defer res.Body.Close()
			if _, err := io.CopyN(io.Discard, res.Body, trickled); err != nil {
				t.Fatal(err)
			}
			if sent, _ := d.Sent(); sent >= chunkSize {
				t.Errorf("%d bytes were sent without a slot", sent)
			}
			running.release()
			if n, err := io.Copy(io.Discard, res.Body); n != size-trickled || err != nil {
				t.Errorf("the rest has %d bytes, %v", n, err)
			}
			await(t, "the slot to be free", func() bool { _, n := d.Sent(); return n == c.own+c.others-1 })
		})
	}
}
