package swarm

import (
	"bytes"
	"testing"

	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Only the buffer of a complete piece is swapped out. Other data is copied.
func TestKeepsWholePieces(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 500, 2*nodeChunk+1000)
	l, err := metainfo.Parse(bl.info)
	if err != nil {
		t.Fatal(err)
	}
	message := func(piece, begin, n int) *pp.Message {
		buf := make([]byte, nodeChunk)
		return &pp.Message{Type: pp.Piece, Index: pp.Integer(piece), Begin: pp.Integer(begin), Piece: buf[:copy(buf[:n], bl.data[piece*nodeChunk+begin:])], PiecePtr: &buf}
	}
	for name, test := range map[string]struct {
		m     *pp.Message
		taken bool
	}{
		"whole":             {message(1, 0, nodeChunk), true},
		"the last, shorter": {message(2, 0, 1000), true},
		"its first half":    {message(1, 0, nodeChunk/2), false},
		"its second half":   {message(1, nodeChunk/2, nodeChunk/2), false},
		"of a web seed":     {&pp.Message{Type: pp.Piece, Piece: bl.data[:nodeChunk]}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &partialStorage{layout: l, buffers: map[int]*[]byte{}}
			was := test.m.PiecePtr
			p.swapBuffer(test.m)
			if taken := was != test.m.PiecePtr; taken != test.taken {
				t.Fatalf("taken: %t, want %t", taken, test.taken)
			}
			if test.taken && cap(*test.m.PiecePtr) != cap(*was) {
				t.Errorf("the library got a buffer of %d bytes for one of %d", cap(*test.m.PiecePtr), cap(*was))
			}
			buf, data := p.takeBuffer(int(test.m.Index), test.m.Piece)
			if !bytes.Equal(data, test.m.Piece) || cap(*buf) != nodeChunk {
				t.Errorf("%d other bytes, in a buffer of %d", len(data), cap(*buf))
			}
			if same := &data[0] == &test.m.Piece[0]; same != test.taken {
				t.Errorf("not copied: %t, want %t", same, test.taken)
			}
			if len(p.buffers) > 0 {
				t.Error("it is kept for ever")
			}
		})
	}
}
