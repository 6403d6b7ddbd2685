package swarm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/press"
)

// extCompressed is the extension (BEP 10) by which a node of ours says that blocks may come to it
// compressed. In the place of a piece message it is sent one of this extension then, whose
// payload is
//
//	<piece, 4 bytes> <offset, 4 bytes> <length of the block, 4 bytes> <the block, a zstd frame>
//
// Numbers are big-endian, and the length is that of the request. A frame that holds anything
// else ends the connection, and the peer is banned, as for wrong bytes.
//
// Who sends chooses block by block: see deliver. Released nodes do not know it, and get and
// send piece messages.
const extCompressed pp.ExtensionName = "dc_zstd"

const (
	// extCompressedID is its number in what nodes say to us: its place in what they are told.
	extCompressedID = 3
	// compressedHeaderSize is what stands before the frame: length, type, number, and the first
	// three fields.
	compressedHeaderSize = 4 + 1 + 1 + 12
	// compressBufferSize has room for the longest such message, and for a block that did not shrink.
	compressBufferSize = compressedHeaderSize + maxChunk + 1<<10
	// minCompressSize is how long a part of a block is that is worth it. Where requests are as short
	// as ordinary clients want them, answers are never compressed.
	minCompressSize = 1 << 10
)

// sendBlock sends a block that was read, buf having the whole message, and gives buf back. It
// goes compressed where the peer understands that, the road is long, the block shrinks, and
// that takes less time than it saves.
func (w *wireConn) sendBlock(from blockSource, a blockRequest, buf *[]byte) error {
	out := (*buf)[:pieceHeaderSize+a.n]
	began := time.Now()
	if other, small := w.compress(from, a, out); other != nil {
		blockBuffers.Put(buf) // it may take long until the peer takes this one
		buf, out = other, small
	}
	defer blockBuffers.Put(buf)
	pressed := time.Since(began)
	w.recordSent(a)
	if err := w.writeBlock(out); err != nil {
		return err
	}
	if a.n > standardChunk { // short ones vanish in buffers, and tell nothing of the link
		w.link.Wrote(len(out), pressed, time.Now(), w.s.compressor.Pace())
	}
	w.s.savedUp.Add(int64(pieceHeaderSize) + int64(a.n) - int64(len(out)))
	return nil
}

// compress gives the message b as a packed one, and the buffer that has it; nil where b is to go
// as it is.
func (w *wireConn) compress(from blockSource, a blockRequest, b []byte) (buf *[]byte, small []byte) {
	id := byte(w.compressedID.Load())
	if id == 0 || !w.wan || a.n < minCompressSize || a.n == standardChunk {
		return nil, nil
	}
	if w.link.Quick {
		w.s.compressor.Rests()
		return nil, nil
	}
	d := w.s.compressibilityOf(w.addr.ih)
	if !d.mayShrink(from) {
		return nil, nil
	}
	buf = blockBuffers.Get().(*[]byte)
	small, ok := w.s.compressor.Pack(compressedHead((*buf)[:0], id, a), b[pieceHeaderSize:], &w.link)
	if !ok || !d.Tried(len(small), len(b)) {
		blockBuffers.Put(buf)
		return nil, nil
	}
	binary.BigEndian.PutUint32(small, uint32(len(small)-4))
	return buf, small
}

// onExtHandshake notes by which number the peer knows packed messages, as its extension
// handshake says. It is read here, and not by the library, for the first request may be
// answered before that has read it.
func (w *wireConn) onExtHandshake(body []byte) {
	if len(body) == 0 || body[0] != 0 {
		return
	}
	key := fmt.Sprintf("%d:%si", len(extCompressed), extCompressed)
	if _, rest, ok := bytes.Cut(body, []byte(key)); ok {
		number, _, _ := bytes.Cut(rest, []byte("e"))
		id, err := strconv.ParseUint(string(number), 10, 8)
		if err == nil {
			w.compressedID.Store(uint32(id))
		}
	}
}

// newDecompressor reads what comes on the wire.
func (w *wireConn) newDecompressor(c net.Conn) *decompressor {
	var told time.Time
	return &decompressor{
		r: c, codec: w.s.compressor, skip: uint64(handshakeSize), expectedLen: w.expectedLen,
		onData: func() {
			if now := time.Now(); now.Sub(told) > watchdogInterval {
				told = now
				w.flow.onData(0, now)
				w.in.onActivity()
			}
		},
		onSaved: func(n int64) {
			w.s.savedDown.Add(n)
			if f := w.s.fetchOf(w.addr.ih); f != nil {
				f.saved.Add(n)
			}
		},
		onCorrupt: func() {
			f := w.s.fetchOf(w.addr.ih)
			if f == nil {
				w.s.reportPeer(w.Conn, w.addr.peer, Event{Kind: Garbage, Infohash: w.addr.ih})
			} else if !w.Doubt() {
				f.blame.ban(w.addr.peer)
			}
		},
	}
}

// compressedHead begins the message for a block. Its length comes later.
func compressedHead(b []byte, id byte, a blockRequest) []byte {
	b = append(b, 0, 0, 0, 0, frameExtended, id)
	b = binary.BigEndian.AppendUint32(b, a.piece)
	b = binary.BigEndian.AppendUint32(b, a.begin)
	return binary.BigEndian.AppendUint32(b, a.n)
}

// A compressibility is what is known of whether the bytes of a torrent shrink.
type compressibility struct {
	press.Density
	mu         sync.Mutex
	sniffed    bool // at how it begins
	compressed bool // it begins as compressed files do
}

// mayShrink says whether the next block is to be tried.
func (d *compressibility) mayShrink(from blockSource) bool {
	return !d.isCompressed(from) && d.MayShrink()
}

func (d *compressibility) isCompressed(from blockSource) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.sniffed {
		var head [press.HeadSize]byte
		if r, off, err := from.blockReader(0, 0, int64(len(head))); err == nil {
			_, err = r.ReadAt(head[:], off)
			d.sniffed, d.compressed = err == nil, press.IsCompressed(head[:])
		}
	}
	return d.compressed
}

// compressibilityOf is that of a torrent that is loaded.
func (s *Swarm) compressibilityOf(ih Infohash) *compressibility {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.open[ih]; e != nil {
		return &e.compressibility
	}
	return &compressibility{}
}
