package p2p

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
)

type fakeTarget struct {
	delay                        time.Duration // until a probe is answered
	received, probes, heartbeats atomic.Uint64
}

func (f *fakeTarget) activity() (received, sent uint64) {
	return f.received.Load(), f.probes.Load() + f.heartbeats.Load()
}

func (f *fakeTarget) heartbeat(context.Context) { f.heartbeats.Add(1) }

func (f *fakeTarget) probe(ctx context.Context) {
	f.probes.Add(1)
	if retry.Sleep(ctx, f.delay) {
		f.received.Add(1)
	}
}

func TestWatchLiveness(t *testing.T) {
	const never = time.Hour
	for name, c := range map[string]struct {
		answerAfter, dataEvery time.Duration
		dead, probed           bool
	}{
		"dead":               {never, never, true, true},
		"quiet":              {time.Millisecond, never, false, true},
		"overloaded":         {6 * time.Second, never, false, true},
		"answer behind data": {never, 8 * time.Second, false, true},
		"sending":            {never, time.Second, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				f := &fakeTarget{delay: c.answerAfter}
				go func() {
					for retry.Sleep(ctx, c.dataEvery) {
						f.received.Add(1)
					}
				}()
				start := time.Now()
				dead := watchLiveness(ctx, f)
				if dead != c.dead || (f.probes.Load() > 0) != c.probed || dead && time.Since(start) > 10*time.Second {
					t.Errorf("dead = %t after %s and %d probes", dead, time.Since(start), f.probes.Load())
				}
				if _, sent := f.activity(); !dead && (sent < 7 || sent > 15) {
					t.Errorf("the peer hears from this end %d times in a minute", sent)
				}
			})
		})
	}
}

func TestIdleConnectionPingsAboutOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := net.Pipe()
		var m *muxedConn
		for _, end := range []net.Conn{a, b} {
			c, err := muxer{}.NewConn(end, end == b, nil)
			if err != nil || !c.As(&m) {
				t.Fatalf("NewConn = %T, %v", c, err)
			}
			defer c.Close()
		}
		for range 60 {
			before := m.received.Load()
			time.Sleep(time.Minute)
			if m.received.Load() == before {
				t.Fatal("a NAT could forget a connection that is silent for a minute")
			}
		}
		const frameSize = 12
		if pings := m.received.Load() / frameSize; pings > 90 {
			t.Errorf("%d pings in an hour", pings)
		}
	})
}

// A request fails if its peer dies after receiving it. Requests that wait even longer for live peers succeed.
func TestRequestNoticesDeadPeer(t *testing.T) {
	t.Parallel()
	start := func(listen string) *Host {
		return startHost(t, func(c *Config) { c.Listen, c.RequestTimeout, c.DHT = []string{listen}, patience, ModeClient })
	}
	const tcp, quic = "/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"
	a, dying := start(tcp), start(tcp)
	answering, answer := context.WithCancel(t.Context())
	defer answer()
	ask := func(h *Host) <-chan error {
		arrived, result := make(chan struct{}), make(chan error, 1)
		h.Handle("wait", 0, func(context.Context, peer.ID, []byte) ([]byte, error) {
			close(arrived)
			<-answering.Done()
			return nil, nil
		})
		go func() {
			_, err := a.Request(t.Context(), h.ID(), "wait", nil)
			result <- err
		}()
		receive(t, "the request", arrived)
		return result
	}
	var slow []<-chan error
	for _, h := range []*Host{start(tcp), start(quic)} {
		connect(t, a, h)
		slow = append(slow, ask(h))
	}
	cut := connectByCable(t, a, dying)
	lost := ask(dying)
	cut()
	if err := receive(t, "the failure", lost); err == nil || a.Stats().DeadConns != 1 {
		t.Errorf("err = %v, with %d dead connections", err, a.Stats().DeadConns)
	}
	answer()
	for _, result := range slow {
		if err := receive(t, "a slow answer", result); err != nil {
			t.Error(err)
		}
	}
	await(t, "probing to stop", func() bool {
		a.conns.mu.Lock()
		defer a.conns.mu.Unlock()
		return len(a.conns.m) == 0
	})
}
