// Package sim runs scenarios in virtual time, on a network in memory.
//
// A scenario is a test with whole nodes. It runs in a bubble of testing/synctest, where time advances only while all
// goroutines wait. So a timeout of minutes costs little, and a busy machine makes nothing late.
//
// Each scenario gets a process of its own, because libraries keep workers, pools and HTTP clients in global variables,
// which two bubbles cannot share. To debug or profile one, run it directly:
//
//	SCENARIO=TestSiteColdStart go test ./testnet/scenarios -run '^TestSiteColdStart$' -cpuprofile cpu.prof
package sim

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

const (
	defaultTimeout = 2 * time.Hour
	// drainTime is how long goroutines may outlive a scenario. Libraries end some only when a timer fires.
	drainTime = 20 * time.Minute
)

// T is a test in virtual time.
type T struct {
	testing.TB
	Network *simnet.Network
	// Host is the machine of the test itself: of http.DefaultClient, of [NewServer], and of the harness's nodes.
	Host *simnet.Host

	timeout *time.Timer
}

// SetTimeout lets the scenario run for d from now, instead of two virtual hours in all.
func (t *T) SetTimeout(d time.Duration) { t.timeout.Reset(d) }

// Run runs a scenario, in parallel with other tests. A test or subtest calls it once, and does nothing else: what it
// does before runs in both processes. The scenario fails if it leaves goroutines behind.
func Run(t *testing.T, scenario func(t *T)) {
	t.Helper()
	RunAt(t, time.Date(2026, time.December, 1, 12, 0, 0, 0, time.UTC), scenario)
}

// RunAt is like [Run], but virtual time begins at start.
func RunAt(t *testing.T, start time.Time, scenario func(t *T)) {
	t.Helper()
	if os.Getenv(scenarioVariable) != t.Name() {
		t.Parallel()
		runProcess(t)
		return
	}
	dog := startWatchdog()
	defer dog.stop()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		network := simnet.New()
		s := &T{
			TB:      t,
			Network: network,
			Host:    network.AddHost("10.255.0.1", simnet.Link{Latency: 100 * time.Microsecond}),
			timeout: time.AfterFunc(defaultTimeout, exitOnTimeout),
		}
		stopHeartbeat, stopLibraries := dog.startHeartbeat(), moveLibrariesIn(s.Host)
		t.Cleanup(func() {
			s.timeout.Stop()
			stopLibraries()
			network.Close()
			time.Sleep(drainTime)
			stopHeartbeat()
			exitOnLeak()
		})
		scenario(s)
	})
}

// Sockets returns the stack of the test's own machine. In a test in real time it is nil, the operating system's.
func Sockets(t testing.TB) sockets.Stack {
	if s, ok := t.(*T); ok {
		return s.Host
	}
	return nil
}

// InRealTime returns d in a test in real time. In virtual time it returns 0, which selects a setting's default.
func InRealTime(t testing.TB, d time.Duration) time.Duration {
	if _, ok := t.(*T); ok {
		return 0
	}
	return d
}

// Listen listens on a free loopback port of the test's own machine, until the test ends.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	l, err := sockets.OrSystem(Sockets(t)).Listen(net.ListenConfig{}, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// Dial connects from the test's own machine to a TCP address.
func Dial(t testing.TB, address string) (net.Conn, error) {
	return sockets.OrSystem(Sockets(t)).Dial(t.Context(), net.Dialer{}, "tcp", address)
}

// NewTransport returns an HTTP transport that dials from the test's own machine.
func NewTransport(t testing.TB) *http.Transport {
	return &http.Transport{DialContext: sockets.DialFunc(Sockets(t), net.Dialer{})}
}

// NewServer is httptest.NewServer on the test's own machine. The server closes when the test ends.
func NewServer(t testing.TB, h http.Handler) *httptest.Server {
	t.Helper()
	s := &httptest.Server{Listener: Listen(t), Config: &http.Server{Handler: h}}
	s.Start()
	s.Client().Transport = NewTransport(t)
	t.Cleanup(s.Close)
	return s
}
