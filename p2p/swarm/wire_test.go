package swarm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Write never modifies the caller's buffer. Queued "have" messages are merged with short writes and precede long ones.
func TestWritesAreLeftAlone(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 1, 1<<20)
	alice := newTown(t).node("alice")
	if err := alice.Seed(t.Context(), bl.info, []metainfo.Source{bl.source()}); err != nil {
		t.Fatal(err)
	}
	if !alice.load(bl.ih) {
		t.Fatal("the torrent is not loaded")
	}
	for _, size := range []int{100, maxCoalescedWrite, 2 * maxCoalescedWrite} {
		for _, news := range [][]byte{nil, {0, 0, 0, 5, frameSuggest, 0, 0, 0, 1}} {
			t.Run(fmt.Sprintf("%d bytes after %d", size, len(news)), func(t *testing.T) {
				near, far, err := tcpPair(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				defer far.Close()
				w := alice.newWireConn(near, peerAddr{bl.ih, "bob"})
				defer w.Close()
				said := append([]byte(protocolHeader), make([]byte, 48)...)
				said = append(said, 0, 0, 0, 1, frameHaveAll)
				said = binary.BigEndian.AppendUint32(said, uint32(size))
				said = append(said, bytes.Repeat([]byte{20}, size)...)
				hello, rest := said[:len(protocolHeader)+48], bytes.Clone(said[len(protocolHeader)+48:])
				if _, err := w.Write(hello); err != nil {
					t.Fatal(err)
				}
				if len(news) > 0 {
					w.queue(news)
				}
				if n, err := w.Write(rest); err != nil || n != len(rest) {
					t.Fatalf("%d bytes, %v", n, err)
				}
				if !bytes.Equal(rest, said[len(hello):]) {
					t.Error("the bytes of who wrote are others now")
				}
				want := append(append(bytes.Clone(hello), news...), rest...)
				want[len(hello)+len(news)+4] = frameHaveNone
				got := make([]byte, len(want))
				if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%x…, %v: want %x…", got[:90], err, want[:90])
				}
			})
		}
	}
}

// The library writes a handshake in parts, whose bytes are random. A delta download must not take them for messages.
func TestHandshakeIsNotRewritten(t *testing.T) {
	t.Parallel()
	near, far, err := tcpPair(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	ih := metainfo.Infohash{0x80} // as a length, this is negative on a 32-bit machine
	block := blockRequest{requestKey{1, 0}, nodeChunk}
	peerID := append(encodeRequest(frameCancel, block), 1, 2, 3)
	s := &Swarm{fetches: map[metainfo.Infohash]*fetch{ih: {partial: &partialStorage{gaps: &gaps{}}}}}
	w := &wireConn{s: s, addr: peerAddr{ih, "bob"}, conn: conn{Conn: near}}
	w.delta = &deltaReader{w: w, blocks: []*deltaBlock{{blockRequest: block}}}

	parts := [][]byte{[]byte(protocolHeader), make([]byte, 8), ih[:], peerID}
	for _, part := range parts {
		if _, err := w.Write(part); err != nil {
			t.Fatal(err)
		}
	}
	_ = near.Close()
	if got, err := io.ReadAll(far); !bytes.Equal(got, bytes.Join(parts, nil)) {
		t.Errorf("the peer got %x, %v", got, err)
	}
}
