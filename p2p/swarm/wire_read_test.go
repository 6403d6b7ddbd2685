package swarm

import (
	"bufio"
	"bytes"
	"io"
	"testing"
)

// After the first piece, block data bypasses the library's read buffer, and other messages pass unchanged.
func TestPiecesAreReadWhereTheyBelong(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 501, 4*nodeChunk)
	near, far, err := tcpPair(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	w := newTown(t).node("alice").newWireConn(near, peerAddr{bl.ih, "bob"})
	defer w.Close()
	hello := append([]byte(protocolHeader), make([]byte, 8)...)
	hello = append(append(hello, bl.ih[:]...), make([]byte, len(bl.ih))...)
	have := []byte{0, 0, 0, 5, frameHave, 0, 0, 0, 3}
	var sent []byte
	for i := range 4 {
		if i == 3 {
			sent = append(sent, have...)
		}
		sent = append(append(sent, pieceHead(blockRequest{requestKey{uint32(i), 0}, nodeChunk})...), bl.data[i*nodeChunk:(i+1)*nodeChunk]...)
	}
	go func() { _, _ = far.Write(append(hello, sent...)) }()

	library := bufio.NewReaderSize(w, 1<<17)
	read := func(n int) []byte {
		t.Helper()
		b := make([]byte, n)
		if _, err := io.ReadFull(library, b); err != nil {
			t.Fatal(err)
		}
		return b
	}
	read(handshakeSize)
	var got []byte
	for i := range 4 {
		if i == 3 {
			got = append(got, read(len(have))...)
		}
		got = append(got, read(pieceHeaderSize)...)
		if n := library.Buffered(); n > 0 && i > 0 && i < 3 {
			t.Errorf("%d bytes of piece %d are in the buffer", n, i)
		}
		got = append(got, read(nodeChunk)...)
	}
	if !bytes.Equal(got, sent) {
		t.Error("other bytes were read than sent")
	}
}
