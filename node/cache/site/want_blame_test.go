package site

import (
	"bufio"
	"context"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// bad makes some neighbours answer so that they have the blob, or go first, and then do
// something else.
func (v *simulation) bad(n int, state string, at int64, give func(m *simulatedNode, c net.Conn, q downloadRequest)) {
	ids := v.ids()
	for _, id := range ids[:n] {
		m := v.all[id]
		m.answer = func(context.Context, string, []byte) ([]byte, error) {
			return peers.Encode(seekResponse{State: state, Offset: at}), nil
		}
		m.give = func(c net.Conn) {
			defer c.Close()
			line, err := readLine(bufio.NewReaderSize(c, maxLine))
			if err != nil {
				return
			}
			if q, err := decodeDownloadRequest(line); err == nil {
				give(m, c, q)
			}
		}
	}
}

func (v *simulation) ids() (out []peer.ID) {
	for id := range v.all {
		out = append(out, id)
	}
	slices.Sort(out)
	return out
}

// says writes the line before the bytes.
func says(c net.Conn, a downloadResponse) bool {
	_, err := c.Write(append(peers.Encode(a), '\n'))
	return err == nil
}

// lies gives the right number of wrong bytes, fast.
func lies(m *simulatedNode, c net.Conn, q downloadRequest) {
	if says(c, downloadResponse{Size: m.v.blob.Size}) {
		_, _ = c.Write(make([]byte, m.v.blob.Size-q.From))
	}
}

// Misbehaving neighbours cause little delay and few extra downloads, and no pull fails.
func TestBadNeighbours(t *testing.T) {
	for _, c := range []struct {
		name   string
		n      int
		state  string
		at     int64
		give   func(m *simulatedNode, c net.Conn, q downloadRequest)
		copies int // in hundredths
		within time.Duration
	}{
		{"wrong bytes", 1, BlobComplete, 0, lies, 150, 5 * time.Second},
		{"wrong bytes of three", 3, BlobComplete, 0, lies, 250, 8 * time.Second},
		{"wrong bytes as they come", 2, BlobDownloading, 0, lies, 250, 8 * time.Second},
		{"another size", 2, BlobComplete, 0, func(m *simulatedNode, c net.Conn, _ downloadRequest) {
			says(c, downloadResponse{Size: m.v.blob.Size + 1})
		}, 110, 4 * time.Second},
		{"nothing there", 3, BlobComplete, 0, func(_ *simulatedNode, c net.Conn, _ downloadRequest) { says(c, downloadResponse{}) }, 110, 4 * time.Second},
		{"goes first, with nothing", 3, blobSeeking, 500_000, func(_ *simulatedNode, c net.Conn, _ downloadRequest) { says(c, downloadResponse{}) }, 110, 4 * time.Second},
		{"silence", 1, BlobComplete, 0, func(_ *simulatedNode, c net.Conn, _ downloadRequest) {
			_, _ = c.Read(make([]byte, 1)) // until the taker leaves
		}, 110, 7 * time.Second},
		{"a trickle", 2, BlobDownloading, 0, func(m *simulatedNode, c net.Conn, q downloadRequest) {
			for ok := says(c, downloadResponse{Size: m.v.blob.Size}); ok; time.Sleep(100 * time.Millisecond) {
				_, err := c.Write(m.v.data[q.From : q.From+10])
				q.From += 10
				ok = err == nil
			}
		}, 110, 9 * time.Second}, // a node behind a relay waits relayGrace longer
		{"circles", 3, BlobComplete, 0, func(m *simulatedNode, c net.Conn, _ downloadRequest) {
			says(c, downloadResponse{Redirects: peers.PeerStrings(m.v.ids()[:3])})
		}, 110, 4 * time.Second},
		{"strangers", 3, BlobComplete, 0, func(_ *simulatedNode, c net.Conn, _ downloadRequest) {
			says(c, downloadResponse{Redirects: peers.PeerStrings([]peer.ID{"\x00\x03one", "\x00\x03two"})})
		}, 110, 4 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			seeds(t, 6, func(t *testing.T, seed uint64) {
				v := newSimulation(t, seed, 9, 600_000)
				v.bad(c.n, c.state, c.at, c.give)
				v.pull(c.within, []time.Duration{1, 50 * time.Millisecond, time.Second}[seed%3])
				v.copies(c.copies)
			})
		})
	}
}

// If the node that downloads a blob leaves or stops, another resumes at the same offset.
func TestLeaderLeavesMidDownload(t *testing.T) {
	seeds(t, 24, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 8, 1_000_000)
		go func() {
			for range 2 {
				time.Sleep(200*time.Millisecond + time.Duration(v.rand(300))*time.Millisecond)
				v.mu.Lock()
				m := v.brings
				v.mu.Unlock()
				switch {
				case m == nil:
				case seed%2 == 0:
					m.kill()
				default:
					m.stop()
				}
			}
		}()
		v.pull(12*time.Second, 100*time.Millisecond)
		v.copies(150)
	})
}

// A relay whose source is cut off needs a while to find another. The nodes behind it must not take their own copies.
func TestPartitionMidRelay(t *testing.T) {
	seeds(t, 12, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 9, 1_000_000)
		bystander := v.all[v.ids()[0]] // each search waits for it
		bystander.idle = true
		time.AfterFunc(500*time.Millisecond, func() {
			v.mu.Lock()
			defer v.mu.Unlock()
			v.brings.stop()
			bystander.stop()
		})
		v.pull(8*time.Second, 100*time.Millisecond)
		if v.asked != 2 {
			t.Errorf("%d nodes used the registry, want one before the partition and one after", v.asked)
		}
	})
}

// doubted is a road on which somebody may change what a neighbour sends that is trusted, until
// something was wrong there.
type doubted struct {
	net.Conn
	plain, encrypted *bool
}

func (d doubted) Trust() { *d.plain = !*d.encrypted }
func (d doubted) Doubt() bool {
	was := *d.plain
	*d.plain, *d.encrypted = false, true
	return was
}

// Corrupt data from a plaintext stream is requested again over an encrypted one.
func TestCorruptionInTransit(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 2, 600_000)
		gave := 0
		v.bad(1, BlobComplete, 0, func(m *simulatedNode, c net.Conn, q downloadRequest) {
			if gave++; gave == 1 {
				lies(m, c, q)
			} else if says(c, downloadResponse{Size: m.v.blob.Size}) {
				_, _ = c.Write(m.v.data[q.From:])
			}
		})
		ids := v.ids()
		me, plain, encrypted := v.all[ids[1]], false, false
		me.road = func(c net.Conn) net.Conn { return doubted{c, &plain, &encrypted} }
		me.site.health.markVerified(ids[0])
		v.pull(3*time.Second, 1)
		v.copies(0)
		if gave != 2 {
			t.Errorf("the neighbour was asked %d times", gave)
		}
	})
}

// A fixedConn stays encrypted or unencrypted.
type fixedConn struct {
	net.Conn
	isPlain bool
}

func (fixedConn) Trust()        {}
func (c fixedConn) Doubt() bool { return c.isPlain }

func TestAnyUnencryptedStreamExcusesOneMismatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		holder, _, w := newHolder(t)
		opened := 0
		holder.v.all[holder.v.ids()[1]].road = func(c net.Conn) net.Conn {
			opened++
			return fixedConn{c, opened == 1}
		}
		readAndCut(t, w, holder.id)
		for i, want := range []bool{false, true} {
			readAndCut(t, w, holder.id).markCorrupt()
			if got := w.site.health.isCorrupt(holder.id, time.Now()); got != want {
				t.Errorf("mismatch %d: banned: %t, want %t", i+1, got, want)
			}
		}
	})
}

// A redirect to a stalled neighbour is not followed.
func TestRedirectToStalledNeighbour(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 3, 600_000)
		ids := v.ids()
		asked := 0
		v.bad(2, BlobDownloading, 0, func(m *simulatedNode, c net.Conn, _ downloadRequest) {
			if m.id == ids[1] {
				asked++
				_, _ = c.Read(make([]byte, 1)) // until the taker leaves
				return
			}
			says(c, downloadResponse{Redirects: peers.PeerStrings(ids[1:2])})
		})
		v.all[ids[2]].site.health.skipFor(ids[1], neighbourCooldown)
		v.pull(2*time.Second, 1)
		v.copies(100)
		if asked != 0 {
			t.Errorf("who gives nothing was asked %d times", asked)
		}
	})
}
