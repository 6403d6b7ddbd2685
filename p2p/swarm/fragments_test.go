package swarm

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A thinLink is shared by all streams that a test dials.
type thinLink struct {
	rate     int64 // bytes per second
	cutAfter int64 // bytes after which each stream breaks; 0 for never
	frame    int   // bytes that become readable at once
	isDown   atomic.Bool
	received atomic.Int64
	turn     chan struct{}
}

func (l *thinLink) install(tn *town) {
	l.turn = make(chan struct{}, 1)
	tn.pair = func(ctx context.Context) (net.Conn, net.Conn, error) {
		if l.isDown.Load() {
			return nil, nil, net.ErrClosed
		}
		near, far, err := memoryPair(ctx)
		return &thinConn{Conn: near, link: l}, far, err
	}
}

func (l *thinLink) wantAbout(t *testing.T, want int64) {
	t.Helper()
	if got := l.received.Load(); got > want*105/100 {
		t.Errorf("%d bytes crossed the link, want about %d", got, want)
	}
}

type thinConn struct {
	net.Conn
	link     *thinLink
	received atomic.Int64
}

func (c *thinConn) ConnReceived() uint64 { return uint64(c.received.Load()) }

func (c *thinConn) Read(b []byte) (int, error) {
	l := c.link
	if l.isDown.Load() || l.cutAfter > 0 && c.received.Load() >= l.cutAfter {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(b[:min(len(b), l.frame)])
	for left := int64(n); left > 0; left -= 1000 {
		packet := min(left, 1000)
		l.turn <- struct{}{}
		time.Sleep(time.Duration(packet) * time.Second / time.Duration(l.rate))
		<-l.turn
		l.received.Add(packet)
		c.received.Add(packet)
	}
	return n, err
}

func TestBadLinkCostsNoBytes(t *testing.T) {
	for name, tt := range map[string]struct {
		link    *thinLink
		holders []string
		size    int
	}{
		"cut within every block": {&thinLink{rate: 100e3, frame: 4 << 10, cutAfter: 150e3}, []string{"a"}, 1 << 20},
		"three holders":          {&thinLink{rate: 32e3, frame: 4 << 10}, []string{"a", "b", "c"}, 10 * nodeChunk},
		"slow frames":            {&thinLink{rate: 3e3, frame: 64 << 10}, []string{"a"}, 300e3},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, tn *town) {
				tt.link.install(tn)
				bl := newBlob(t, 84, tt.size)
				for _, name := range tt.holders {
					tn.node(name).shelf.put(bl.info, bl.source())
				}
				job := bl.job(t, tt.holders...)
				job.Patience, job.LeastRate = 15*time.Second, 1<<10
				res, err := tn.node("bob").Fetch(within(t, patience), job)
				if err != nil || res.Resumed != 0 {
					t.Fatalf("%d bytes count as local: %v", res.Resumed, err)
				}
				bl.check(t, job.Partial)
				tt.link.wantAbout(t, int64(tt.size))
			})
		})
	}
}

func TestRepeatedDeltaFetchContinues(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		link := &thinLink{rate: 50e3, frame: 4 << 10}
		link.install(tn)
		bob, bl := tn.node("bob"), newBlob(t, 85, 4<<20)
		tn.node("alice").shelf.put(bl.info, bl.source())
		job := bl.job(t, "alice")
		job.Patience = 15 * time.Second
		missing := bl.some(t, &job)
		time.AfterFunc(5*time.Second, func() { link.isDown.Store(true) })
		if _, err := bob.Fetch(t.Context(), job); !errors.Is(err, swarmdefs.ErrNoPeers) {
			t.Fatal(err)
		}
		link.isDown.Store(false)
		if _, err := bob.Fetch(t.Context(), job); err != nil {
			t.Fatal(err)
		}
		bl.check(t, job.Partial)
		link.wantAbout(t, missing)
	})
}

// A slowWriteConn returns from each write only after the peer has had time to answer.
type slowWriteConn struct{ net.Conn }

func (c slowWriteConn) Write(b []byte) (int, error) {
	defer time.Sleep(10 * time.Millisecond)
	return c.Conn.Write(b)
}

func TestReconnectedPeerIsOfferedWhatItLacks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		tn.pair = func(ctx context.Context) (net.Conn, net.Conn, error) {
			time.Sleep(100 * time.Millisecond) // until the file is hashed
			near, far, err := memoryPair(ctx)
			return near, slowWriteConn{far}, err
		}
		bl := newBlob(t, 86, 4*nodeChunk)
		tn.node("alice").shelf.put(bl.info, bl.source())
		job := bl.job(t, "alice")
		job.Info = bl.info
		if err := os.WriteFile(job.Partial, bl.data[:3*nodeChunk], 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := tn.node("bob").Fetch(within(t, 2*time.Second), job); err != nil {
			t.Fatal(err)
		}
	})
}

func TestWrongFragmentBlamesNoOtherPeer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		bob, bl := tn.node("bob"), newBlob(t, 87, 1<<20)
		tn.node("alice").shelf.put(bl.info, bl.source())
		bob.fragments.add(peerAddr{bl.ih, "mallory"}, requestKey{}, make([]byte, 5000))
		job := bl.job(t, "alice")
		if _, err := bob.Fetch(within(t, patience), job); err != nil || bob.seen.count("alice", swarmdefs.BadPiece) > 0 {
			t.Fatalf("alice is blamed, or the fetch fails: %v", err)
		}
		bl.check(t, job.Partial)
	})
}

// A half-read block from a connection that has delivered corrupt data would spoil another peer's piece.
func TestCorruptConnectionLeavesNoFragment(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		end  func(w *wireConn)
		want int
	}{
		"closed":  {func(w *wireConn) { w.Close() }, 1},
		"banned":  {func(w *wireConn) { w.s.ban("mallory") }, 0},
		"doubted": {func(w *wireConn) { w.Doubt() }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			near, far, err := tcpPair(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer far.Close()
			bob, from := newTown(t).node("bob"), peerAddr{newBlob(t, 1, 100).ih, "mallory"}
			w := bob.newWireConn(plainConn{near, &tamperer{}}, from)
			defer w.Close()
			block := blockRequest{n: standardChunk}
			w.flow.onRequest(block.requestKey, standardChunk, time.Now())

			hello := make([]byte, handshakeSize)
			copy(hello, protocolHeader)
			copy(hello[len(protocolHeader)+8:], from.ih[:])
			header := append(binary.BigEndian.AppendUint32(nil, 9+standardChunk), framePiece)
			sent := slices.Concat(hello, header, make([]byte, 8+standardChunk/2))
			if _, err := far.Write(sent); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadFull(w, sent); err != nil {
				t.Fatal(err)
			}
			tt.end(w)
			if _, err := io.ReadAll(w); err == nil {
				t.Fatal("the connection did not break")
			}
			if got := len(bob.fragments.within(from.ih, block)); got != tt.want {
				t.Errorf("%d fragments were kept, want %d", got, tt.want)
			}
		})
	}
}
