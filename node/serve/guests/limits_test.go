package guests

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

const manifestPath = "/v2/app/manifests/1.0"

func TestPullLimitPerAddress(t *testing.T) {
	t.Parallel()
	d := plainDoor(t, Config{})
	for i := range defaultPulls {
		d.ask("2001:db8::1", http.MethodHead, manifestPath) // as docker does
		d.wants(200, "", fmt.Sprintf("2001:db8::%x", i+1), "/v2/app/manifests/"+d.img.Root.Digest.String())
	}
	d.wants(429, "100 pulls an hour; try again in", "2001:db8::ffff", manifestPath)
	d.wants(429, "dockchain fetch '"+link+"'", "2001:db8::1", manifestPath)
	d.wants(429, "", "2001:db8::1", manifestPath, "X-Forwarded-For", "192.0.2.1") // it is no proxy
	d.wants(200, "", "2001:db8:0:1::1", manifestPath)
	d.wants(429, "", "127.0.0.1", manifestPath, "X-Forwarded-For", "192.0.2.1", "X-Forwarded-For", "192.0.2.2, 2001:db8::5")
	d.wants(200, "", "127.0.0.1", manifestPath, "X-Forwarded-For", "2001:db8::5, 192.0.2.2")
	if s := d.Status(); s.Pulls != defaultPulls+2 {
		t.Errorf("%d pulls are counted", s.Pulls)
	}
}

func TestAddressesAreForgotten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v := newVisitors(1)
		one := v.get(netip.MustParseAddr("192.0.2.1"))
		one.allowPull(pullKey{root: "a"}, true, false)
		time.Sleep(20 * time.Minute)
		if _, _, wait := one.allowPull(pullKey{root: "a"}, true, false); wait != 40*time.Minute {
			t.Errorf("the next pull waits %v", wait)
		}
		time.Sleep(40 * time.Minute)
		if v.prune(); len(v.all) != 0 {
			t.Error("an address is still known after an hour")
		}
	})
}

func TestFloodOfHeads(t *testing.T) {
	t.Parallel()
	d := plainDoor(t, Config{})
	began, answered := time.Now(), 0
	for range 3 * requestBurst {
		if d.ask("192.0.2.1", http.MethodHead, manifestPath).Code == 200 {
			answered++
		}
	}
	if most := requestBurst + int(time.Since(began).Seconds()+1)*requestsPerSecond; answered < requestBurst || answered > most || d.Status().Pulls != 0 {
		t.Errorf("%d are answered, want at most %d; %d pulls", answered, most, d.Status().Pulls)
	}
	d.wants(200, "", "192.0.2.2", manifestPath)
}

// A proxy that makes addresses up fills a bounded table, and gets the limits of one address after that.
func TestMadeUpAddresses(t *testing.T) {
	t.Parallel()
	d := plainDoor(t, Config{Pulls: 1})
	d.wants(200, "", "127.0.0.1", manifestPath, "X-Forwarded-For", "nonsense")
	d.wants(429, "", "127.0.0.1", manifestPath, "X-Forwarded-For", strings.Repeat("more nonsense,", 500))
	for a, n := netip.MustParseAddr("10.0.0.0"), 0; n < maxVisitors+1000; a, n = a.Next(), n+1 {
		d.visitors.get(a)
	}
	d.wants(200, "", "127.0.0.1", manifestPath, "X-Forwarded-For", "192.0.2.1")
	d.wants(429, "", "127.0.0.1", manifestPath, "X-Forwarded-For", "192.0.2.2")
	d.visitors.mu.Lock()
	defer d.visitors.mu.Unlock()
	if len(d.visitors.all) != maxVisitors {
		t.Errorf("%d addresses are known", len(d.visitors.all))
	}
}

func TestDailyTrafficLimit(t *testing.T) {
	t.Parallel()
	kept, cfg := &kv.Mem{}, Config{Traffic: 1_000_000}
	d := openDoor(t, cfg, 400_000, kept)
	d.wants(200, "", "192.0.2.1", d.layerPath())
	d.wants(200, "", "192.0.2.2", d.layerPath())
	d.wants(429, "at 00:00 UTC, in 12", "192.0.2.3", d.layerPath())
	d.wants(206, strings.Repeat("\x00", 187_500), "192.0.2.3", d.layerPath(), "Range", "bytes=0-187499")
	d.wants(429, link, "192.0.2.3", manifestPath)
	d.wants(200, link, "192.0.2.3", "/app")
	d.traffic.save()

	d = openDoor(t, cfg, 400_000, kept) // after a restart
	for _, jump := range []time.Duration{0, -13 * time.Hour, -1000 * time.Hour} {
		d.ahead.Store(int64(jump))
		d.wants(429, link, "192.0.2.3", d.layerPath())
	}
	d.ahead.Add(int64(24 * time.Hour))
	d.wants(200, "", "192.0.2.3", d.layerPath())
	if s := d.Status(); s.Bytes < 400_000 || s.Bytes > 402_000 {
		t.Errorf("the new day has %d bytes", s.Bytes)
	}
}

// containerd resolves a tag with HEAD, and shows only the status line.
func TestRefusedHeadHasReason(t *testing.T) {
	t.Parallel()
	d := openDoor(t, Config{Traffic: 1_000_000}, 400_000, &kv.Mem{})
	d.traffic.add(1_000_000)
	conn := d.dial("127.0.0.1", "HEAD"+strings.TrimPrefix(get(manifestPath, "192.0.2.1"), "GET"))
	response, err := io.ReadAll(conn)
	status, headers, _ := strings.Cut(string(response), "\r\n")
	if err != nil || !strings.HasPrefix(status, "HTTP/1.1 429 ") || !strings.Contains(status, "00:00 UTC") ||
		!strings.Contains(headers, "Retry-After: ") {
		t.Errorf("got %q, %v", response, err)
	}
}

// Guests that stop reading lose their slots after a timeout. Other requests from their address are only delayed.
func TestSlowGuests(t *testing.T) {
	t.Parallel()
	d := openDoor(t, Config{Patience: time.Second}, 32<<20, &kv.Mem{})
	for range maxRequestsPerAddress {
		c := d.dial("127.0.0.1", get(d.layerPath(), "192.0.2.1"))
		go func() { // a byte a second
			for b := make([]byte, 1); ; time.Sleep(time.Second) {
				if _, err := c.Read(b); err != nil {
					return
				}
			}
		}()
	}
	running := func(n int) func() bool { return func() bool { _, now := d.Sent(); return now == n } }
	await(t, "all to begin", running(maxRequestsPerAddress))
	d.wants(200, "", "192.0.2.1", manifestPath)
	d.wants(200, "", "192.0.2.2", manifestPath)
	await(t, "all to be cut off", running(0))
	d.wants(200, "", "192.0.2.1", manifestPath)
}

func TestAllRequestSlotsBusy(t *testing.T) {
	t.Parallel()
	d := plainDoor(t, Config{Patience: 200 * time.Millisecond})
	for range maxRequests {
		d.slots <- struct{}{}
	}
	d.wants(429, "256 downloads already; try again in a minute. Any dockchain node", "192.0.2.1", manifestPath)
	<-d.slots
	d.wants(200, "", "192.0.2.1", manifestPath)
}

func TestConnectionsOfOneAddress(t *testing.T) {
	t.Parallel()
	var all connTracker
	open := func(from string) bool {
		return all.admit(&trackedConn{Conn: &net.TCPConn{}, tracker: &all, from: subnetOf(netip.MustParseAddr(from)), idleSince: time.Now()}, false)
	}
	open("192.0.2.2")
	for range 3 * maxConnsPerAddress {
		open("192.0.2.1")
	}
	if len(all.open) != maxConnsPerAddress+1 {
		t.Errorf("%d are open", len(all.open))
	}
	for c := range all.open {
		all.open[c] = true
	}
	if open("192.0.2.1") || !open("192.0.2.2") {
		t.Error("an address with all connections at work gets another, or keeps others out")
	}
}

func TestRates(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &Server{traffic: newTraffic(-1, &kv.Mem{}, time.Now, nil)}
		takes := func(rate, bytes int64) time.Duration {
			began := time.Now()
			for bytes > 0 {
				n, err := d.traffic.await(t.Context(), rate, chunkSize)
				if err != nil {
					t.Fatal(err)
				}
				bytes -= n
			}
			return time.Since(began).Round(time.Second)
		}
		if got := takes(1e5, 1e6); got != 10*time.Second {
			t.Errorf("1 MB at 100 kB/s takes %v", got)
		}
		if got := takes(2e6, 20e6); got != 10*time.Second {
			t.Errorf("20 MB at 2 MB/s take %v", got)
		}
		d.PrioritizeOwner(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			if got := takes(0, 5*ownerBusyRate); got != 5*time.Second {
				t.Errorf("beside the owner they take %v", got)
			}
		})).ServeHTTP(nil, nil)
		if got := takes(0, 100*ownerBusyRate); got != 0 {
			t.Errorf("without a limit they take %v", got)
		}
	})
}

func TestPortIsTaken(t *testing.T) {
	t.Parallel()
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := plainDoor(t, Config{Listen: other.Addr().String(), Patience: 50 * time.Millisecond})
	if s := d.Status(); !strings.Contains(s.Problem, "another program listens on "+other.Addr().String()+"; stop it, or") {
		t.Errorf("the status is %+v", s)
	}
	other.Close()
	await(t, "the door to open", func() bool { return d.Status().Problem == "" })
}
