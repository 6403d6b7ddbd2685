package simnet

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// lab is a client and a server that listens on port 80.
type lab struct {
	*Network
	t              *testing.T
	client, server *Host
	listener       net.Listener
}

func inLab(t *testing.T, name string, test func(*testing.T, lab)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n := New()
			l := lab{n, t, n.AddHost("10.0.0.1", Link{}), n.AddHost("10.0.0.2", Link{}, "server"), nil}
			l.listener = l.listen(":80")
			test(t, l)
			n.Close()
			time.Sleep(time.Minute)
		})
	})
}

func (l lab) listen(address string) net.Listener {
	listener, err := l.server.Listen(net.ListenConfig{}, "tcp", address)
	if err != nil {
		l.t.Fatal(err)
	}
	return listener
}

func (l lab) connect() (dialled, accepted net.Conn) {
	dialled, err := l.client.Dial(l.t.Context(), net.Dialer{}, "tcp", "server:80")
	if err == nil {
		accepted, err = l.listener.Accept()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	return dialled, accepted
}

func (l lab) partition() (heal func()) { return l.Partition([]*Host{l.client}, []*Host{l.server}) }

func TestTransferTime(t *testing.T) {
	const s = time.Second
	megabyte := make([]byte, 1e6)
	_, _ = rand.Read(megabyte)
	for _, tc := range []struct {
		name  string
		conns int
		set   func(lab)
		want  time.Duration
	}{
		{"latencies add up", 1, func(l lab) {
			l.client.SetLink(Link{Latency: s})
			l.server.SetLink(Link{Latency: 2 * s})
			l.SetPath(l.server, l.client, Path{Latency: 4 * s})
		}, 7 * s},
		{"the uplink is shared", 4, func(l lab) { l.server.SetLink(Link{Bandwidth: 1e6}) }, 4 * s},
		{"the downlink is shared", 4, func(l lab) { l.client.SetLink(Link{Bandwidth: 2e6}) }, 2 * s},
		{"a limit for each connection", 4, func(l lab) { l.server.SetLink(Link{Bandwidth: 1e8, ConnBandwidth: 1e6}) }, s},
		{"a slow path", 2, func(l lab) { l.SetPath(l.client, l.server, Path{ConnBandwidth: 1e5}) }, 10 * s},
		{"a frozen sender", 1, func(l lab) { time.AfterFunc(3*s, l.server.Freeze()) }, 3 * s},
		{"a frozen reader", 1, func(l lab) { time.AfterFunc(3*s, l.client.Freeze()) }, 3 * s},
		{"overlapping partitions", 1, func(l lab) {
			time.AfterFunc(2*s, l.partition())
			time.AfterFunc(5*s, l.partition())
		}, 5 * s},
	} {
		inLab(t, tc.name, func(t *testing.T, l lab) {
			conns := map[net.Conn]net.Conn{}
			for range tc.conns {
				dialled, accepted := l.connect()
				conns[dialled] = accepted
			}
			tc.set(l)
			began := time.Now()
			var wg sync.WaitGroup
			for reader, writer := range conns {
				wg.Go(func() {
					defer writer.Close()
					_, _ = writer.Write(megabyte)
				})
				wg.Go(func() {
					got, err := io.ReadAll(reader)
					if took := time.Since(began); err != nil || !bytes.Equal(got, megabyte) || (took-tc.want).Abs() > tc.want/20 {
						t.Errorf("read %d bytes in %v, %v; want all in %v", len(got), took, err, tc.want)
					}
				})
			}
			wg.Wait()
			if sent, open := l.server.BytesSent(), l.server.OpenConns(); sent != int64(tc.conns)*1e6 || open != 0 {
				t.Errorf("the server has sent %d bytes, and has %d connections", sent, open)
			}
		})
	}
}

func TestBlockedWriteFails(t *testing.T) {
	for _, tc := range []struct {
		name  string
		fault func(l lab, writer, reader net.Conn)
		want  error
		after time.Duration
	}{
		{"deadline", func(_ lab, w, _ net.Conn) { _ = w.SetDeadline(time.Now().Add(time.Second)) }, os.ErrDeadlineExceeded, time.Second},
		{"closed", func(_ lab, w, _ net.Conn) { _ = w.Close() }, net.ErrClosed, 0},
		{"the reader hangs up", func(_ lab, _, r net.Conn) { _ = r.Close() }, syscall.ECONNRESET, 0},
		{"reset", func(l lab, _, _ net.Conn) { l.server.Reset() }, syscall.ECONNRESET, 0},
		{"a partition hides a reset", func(l lab, _, _ net.Conn) { l.partition(); l.server.Reset() }, syscall.ETIMEDOUT, time.Minute},
	} {
		inLab(t, tc.name, func(t *testing.T, l lab) {
			l.server.SetAckTimeout(80, time.Minute)
			writer, reader := l.connect()
			fault := time.Now().Add(time.Hour)
			time.AfterFunc(time.Hour, func() { tc.fault(l, writer, reader) })
			if _, err := writer.Write(make([]byte, 2*receiveWindow)); !errors.Is(err, tc.want) || time.Since(fault) != tc.after {
				t.Errorf("got %v after %v, want %v after %v", err, time.Since(fault), tc.want, tc.after)
			}
		})
	}
}

func TestDial(t *testing.T) {
	refuse := func(_, address string, _ syscall.RawConn) error {
		if address == "10.0.0.2:80" {
			return os.ErrPermission
		}
		return nil
	}
	for _, tc := range []struct {
		name, address string
		dialer        net.Dialer
		want          error
	}{
		{"by name", "Server.:80", net.Dialer{}, nil},
		{"no listener", "server:82", net.Dialer{}, syscall.ECONNREFUSED},
		{"a listener on loopback", "server:81", net.Dialer{}, syscall.ECONNREFUSED},
		{"each host has its own loopback", "localhost:81", net.Dialer{}, syscall.ECONNREFUSED},
		{"no host", "10.0.0.3:80", net.Dialer{Timeout: time.Second}, context.DeadlineExceeded},
		{"the hook sees the resolved address", "server:80", net.Dialer{Control: refuse}, os.ErrPermission},
	} {
		inLab(t, tc.name, func(t *testing.T, l lab) {
			l.listen("127.0.0.1:81")
			if _, err := l.client.Dial(t.Context(), tc.dialer, "tcp", tc.address); !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}
