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
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// extCompressed is the BEP 10 extension for compressed blocks. Its message replaces a piece message and has the
// payload
//
//	<piece, 4 bytes> <offset, 4 bytes> <length of the block, 4 bytes> <the block, a zstd frame>
//
// Numbers are big-endian, and the length must match the request. An invalid frame closes the connection and bans the
// peer, like a corrupt piece.
//
// The sender decides for each block; see sendBlock. Ordinary clients lack the extension and exchange piece messages.
const extCompressed pp.ExtensionName = "dc_zstd"

const (
	// extCompressedID is this node's message ID for extCompressed: its position in the extension list.
	extCompressedID = 3
	// compressedHeaderSize is the number of bytes before the zstd frame: length, type, extension ID and three fields.
	compressedHeaderSize = 4 + 1 + 1 + 12
	// compressBufferSize fits the largest compressed message, even if the block grew.
	compressBufferSize = compressedHeaderSize + maxChunk + 1<<10
	// minCompressSize is the smallest block worth compressing. Blocks of standardChunk bytes are never compressed.
	minCompressSize = 1 << 10
)

// sendBlock sends the piece message in buf and returns buf to the pool. It compresses the block if the peer supports
// that and is outside the LAN, the block shrinks, and compression saves time.
func (w *wireConn) sendBlock(from blockSource, a blockRequest, buf *[]byte) error {
	out := (*buf)[:pieceHeaderSize+a.n]
	began := time.Now()
	if other, small := w.compress(from, a, out); other != nil {
		blockBuffers.Put(buf) // release early, since the write may block
		buf, out = other, small
	}
	defer blockBuffers.Put(buf)
	pressed := time.Since(began)
	w.recordSent(a)
	if err := w.writeBlock(out); err != nil {
		return err
	}
	if a.n > standardChunk { // small writes are absorbed by buffers and do not measure the link
		w.link.Wrote(len(out), pressed, time.Now(), w.s.compressor.Pace())
	}
	w.s.savedUp.Add(int64(pieceHeaderSize) + int64(a.n) - int64(len(out)))
	return nil
}

// compress returns the compressed form of piece message b and its pooled buffer, or nil if b should be sent
// uncompressed.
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

// onExtHandshake extracts the peer's message ID for extCompressed. It does not rely on the torrent library, because
// the first request may be served before the library reads the handshake.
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

// newDecompressor returns a decompressor for c that reports activity, savings and corrupt data to the swarm.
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
				w.s.reportPeer(w.Conn, w.addr.peer, swarmdefs.Event{Kind: swarmdefs.Garbage, Infohash: w.addr.ih})
			} else if !w.Doubt() {
				f.blame.ban(w.addr.peer)
			}
		},
	}
}

// compressedHead appends to b the message header for the compressed block a. id is the BEP 10 message ID for
// compressed blocks. The caller fills in the message length.
func compressedHead(b []byte, id byte, a blockRequest) []byte {
	b = append(b, 0, 0, 0, 0, frameExtended, id)
	b = binary.BigEndian.AppendUint32(b, a.piece)
	b = binary.BigEndian.AppendUint32(b, a.begin)
	return binary.BigEndian.AppendUint32(b, a.n)
}

// A compressibility tracks whether a torrent's content is worth compressing.
type compressibility struct {
	press.Density
	mu         sync.Mutex
	sniffed    bool // the magic number was checked
	compressed bool // the content has the magic number of a compressed format
}

// mayShrink reports whether to try compressing the next block.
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

// compressibilityOf returns the tracker that remembers whether a loaded torrent's blocks shrink when compressed.
// Uploads use it to avoid wasting CPU time on incompressible content.
func (s *Swarm) compressibilityOf(ih metainfo.Infohash) *compressibility {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.open[ih]; e != nil {
		return &e.compressibility
	}
	return &compressibility{}
}
