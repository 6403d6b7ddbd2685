package swarm

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Half of the peers send garbage. Each is asked for one piece, whatever is fetched.
func TestGarbageCostsOnePieceAPeer(t *testing.T) {
	t.Parallel()
	garbage(t, []blob{newBlob(t, 300, 24<<20), newBlob(t, 301, 8<<20)}, lies{})
}

// A peer that first sends two valid pieces can deliver at most three corrupt ones.
func TestGarbageOfTrustedPeers(t *testing.T) {
	t.Parallel()
	garbage(t, []blob{newBlob(t, 303, 24<<20)}, lies{after: 2}) // two fetches could each find a wrong one
}

// A LAN peer gets one extra piece, because its corrupt data may have been altered in transit.
func TestGarbageOfNeighbours(t *testing.T) {
	t.Parallel()
	garbage(t, []blob{newBlob(t, 305, 24<<20)}, lies{after: 2, plain: true})
}

// The limit on corrupt data also applies to standard clients.
func TestGarbageOfOrdinaryClients(t *testing.T) {
	t.Parallel()
	garbage(t, []blob{newBlob(t, 302, 24<<20)}, lies{clients: true})
}

// lies is how peers send wrong bytes.
type lies struct {
	clients bool // they are ordinary clients
	after   int  // so many right pieces, whereupon each may owe as many more
	plain   bool // at first on roads where others could have changed them
}

// garbage has a node fetch from peers half of which send wrong bytes.
func garbage(t *testing.T, blobs []blob, how lies) {
	t.Helper()
	const half = 8
	nameOf := func(r *resident) string {
		if how.clients {
			return r.Addr()
		}
		return r.name
	}
	tn := newTown(t)
	most := how.after + 1 // wrong pieces of each
	var roads []func(*Config)
	if how.plain {
		most++
		roads = append(roads, func(c *Config) { c.Dial = plainFirst(tn) })
	}
	bob := tn.node("bob", roads...)
	var liars, honests []*resident
	asked := make([]askedFor, half) // each liar
	var peers []string
	// Others wait until a liar is caught, so that all are asked. What it is worth to have sent
	// a part of a piece shows when others send the rest.
	free := func() bool {
		for i, liar := range liars {
			if _, parts := asked[i].pieces(); parts == 0 && bob.seen.count(nameOf(liar), swarmdefs.BadPiece) == 0 {
				return false
			}
		}
		return true
	}
	for i := range half {
		asked[i].right = int64(how.after) * metainfo.PieceLength(0)
		liar, honest := tn.node(fmt.Sprint("liar", i), ordinary), tn.node(fmt.Sprint("honest", i), ordinary)
		for _, bl := range blobs {
			wrong, right := bl.source(), bl.source()
			wrong.Open = func() (io.ReaderAt, io.Closer, error) {
				return inverted{bl.reader().(io.ReaderAt), bl.name, &asked[i]}, io.NopCloser(nil), nil
			}
			right.Open = func() (io.ReaderAt, io.Closer, error) {
				return withheld{bl.reader().(io.ReaderAt), t.Context(), free, true}, io.NopCloser(nil), nil // so that all are asked
			}
			liar.shelf.put(bl.info, wrong)
			honest.shelf.put(bl.info, right)
		}
		liars, honests = append(liars, liar), append(honests, honest)
		peers = append(peers, nameOf(liar), nameOf(honest))
	}
	done := make(chan error, len(blobs))
	for _, bl := range blobs {
		job := bl.job(t, peers...)
		if how.clients {
			job.Peers, job.Addrs = nil, peers
		}
		go func() {
			_, err := bob.Fetch(within(t, patience), job)
			done <- err
		}()
		defer bl.check(t, job.Partial)
	}
	for range blobs {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	begun := 0 // liars that sent a part of a piece, which says nothing of them by itself
	for i, liar := range liars {
		whole, parts := asked[i].pieces()
		if parts > 0 {
			begun++
		}
		if whole > most || whole+parts > most+1 || !how.clients && parts > 0 {
			t.Errorf("%s was asked for %d wrong pieces and parts of %d", liar.name, whole, parts)
		}
		if n := bob.seen.count(nameOf(liar), swarmdefs.BadPiece); n != 1 {
			t.Errorf("%s was blamed %d times", liar.name, n)
		}
	}
	if begun > half/4 {
		t.Errorf("%d of %d liars were asked for parts of pieces", begun, half)
	}
	for _, honest := range honests {
		if n := bob.seen.count(nameOf(honest), swarmdefs.BadPiece); n != 0 {
			t.Errorf("%s was blamed", honest.name)
		}
	}
}

// plainFirst dials peers on roads that can be doubted, once each.
func plainFirst(tn *town) func(ctx context.Context, peer string) (net.Conn, error) {
	var doubted sync.Map // *tamperer by peer
	return func(ctx context.Context, peer string) (net.Conn, error) {
		conn, err := tn.dial(ctx, "bob", peer)
		by, _ := doubted.LoadOrStore(peer, &tamperer{})
		if err != nil || by.(*tamperer).noticed.Load() {
			return conn, err
		}
		return plainConn{conn, by.(*tamperer)}, nil
	}
}

// Further requests to a peer on probation wait in order until its piece is verified or rejected.
func TestRequestsWaitForProof(t *testing.T) {
	t.Parallel()
	message := func(kind byte, fields ...uint32) []byte {
		b := binary.BigEndian.AppendUint32(nil, uint32(1+4*len(fields)))
		b = append(b, kind)
		for _, f := range fields {
			b = binary.BigEndian.AppendUint32(b, f)
		}
		return b
	}
	request := func(piece, begin uint32) []byte { return message(frameRequest, piece, begin, 16<<10) }
	cancel := message(frameCancel, 6, 0, 16<<10)
	hello := make([]byte, handshakeSize)
	copy(hello, protocolHeader)
	interested := message(2)

	for name, then := range map[string]func(s *Swarm, w *wireConn){
		"it sent something right": func(s *Swarm, w *wireConn) {
			w.onMessage(framePiece, request(5, 0)[5:])
			w.onMessage(framePiece, request(5, 16<<10)[5:])
			w.flow.onAccepted(5, 32<<10)
			s.trust("bob")
		},
		"its piece is wrong, which may be the fault of others": func(s *Swarm, _ *wireConn) { s.trusted.onSuspect("bob", 5) },
		"it refuses": func(_ *Swarm, w *wireConn) { w.onMessage(frameReject, request(5, 0)[5:]) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			alice := newTown(t).node("alice")
			near, far, err := tcpPair(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer far.Close()
			w := alice.newWireConn(near, peerAddr{newBlob(t, 1, 100).ih, "bob"})
			defer w.Close()
			hears := func(want []byte) {
				t.Helper()
				got := make([]byte, len(want))
				_ = far.SetReadDeadline(time.Now().Add(patience))
				if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, want) {
					t.Fatalf("the peer hears %x, %v: want %x", got, err, want)
				}
			}
			for _, said := range [][]byte{hello, slices.Concat(request(5, 0), request(6, 0), request(5, 16<<10), request(7, 0), cancel, interested)} {
				if n, err := w.Write(said); err != nil || n != len(said) {
					t.Fatalf("%d bytes, %v", n, err)
				}
			}
			hears(slices.Concat(hello, request(5, 0), request(5, 16<<10), interested))
			then(alice.Swarm, w)
			hears(slices.Concat(request(6, 0), cancel))
			w.onMessage(frameReject, request(6, 0)[5:])
			hears(request(7, 0))
		})
	}
}

// Requests on a closed connection do not block the peer's other connections.
func TestClosedConnectionsAskForNothing(t *testing.T) {
	t.Parallel()
	alice := newTown(t).node("alice")
	connect := func(seed uint64) *wireConn {
		near, far, err := tcpPair(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { far.Close() })
		w := alice.newWireConn(near, peerAddr{newBlob(t, seed, 100).ih, "bob"})
		t.Cleanup(func() { w.Close() })
		return w
	}
	late, next := connect(1), connect(2)
	late.Close()
	if alice.trusted.allow(late, 5) {
		t.Error("a closed connection may ask")
	}
	if !alice.trusted.allow(next, 6) {
		t.Error("the peer is not asked on its other connection")
	}
}

// What is inverted has every byte wrong, after some right pieces, and notes which were.
type inverted struct {
	io.ReaderAt
	blob string
	read *askedFor
}

func (r inverted) ReadAt(b []byte, off int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(b, off)
	if !r.read.add(r.blob, off, len(b)) {
		return n, err
	}
	for i := range b[:n] {
		b[i] ^= 0xff
	}
	return n, err
}

// askedFor is what a liar was asked for since it lies: the blocks of each piece.
type askedFor struct {
	mu     sync.Mutex
	right  int64 // bytes that it sends before
	blocks map[string]map[int64]bool
}

// add notes what is read, and says whether it is lied about.
func (a *askedFor) add(blob string, off int64, n int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.right > 0 {
		a.right -= int64(n)
		return false
	}
	if a.blocks == nil {
		a.blocks = map[string]map[int64]bool{}
	}
	piece := fmt.Sprint(blob, off/metainfo.PieceLength(0))
	if a.blocks[piece] == nil {
		a.blocks[piece] = map[int64]bool{}
	}
	for end := off + int64(n); off < end; off += standardChunk {
		a.blocks[piece][off] = true
	}
	return true
}

// pieces is how many it was asked for, and of how many others for a part.
func (a *askedFor) pieces() (whole, parts int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, blocks := range a.blocks {
		if len(blocks) == int(metainfo.PieceLength(0)/standardChunk) {
			whole++
		} else {
			parts++
		}
	}
	return whole, parts
}
