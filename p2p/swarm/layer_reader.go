package swarm

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/anacrolix/torrent/bencode"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

const (
	// A LayerReader waits readerOpenTimeout for the peer's handshake, and readerTimeout for each further 16 KiB.
	readerOpenTimeout, readerTimeout = 5 * time.Second, 15 * time.Second
	// maxReaderRequests limits the blocks that a LayerReader requests ahead.
	maxReaderRequests = 32
	// readerMetadataID is the ID under which a LayerReader receives the info dict (BEP 9).
	readerMetadataID = 1
)

// A LayerReader reads a layer's torrent from one dockchain peer, with one piece in memory and no file. It bypasses the
// library, which needs storage. It ignores "choke" and "have", because nodes answer all requests in order.
type LayerReader struct {
	conn   net.Conn
	in     *frameGuard
	stop   func() bool
	report func(swarmdefs.Kind)
	digest digest.Digest
	layout *metainfo.Layout

	message         []byte
	piece           []byte // verified, and ends at next; may be empty
	next, requested int64  // the blocks between these offsets are due
	ahead           int64  // blocks; grows while the layer is read in order
}

// OpenLayer connects to peer for the torrent ih of the layer d, which has size bytes. The reader ends with ctx.
func (s *Swarm) OpenLayer(
	ctx context.Context, peer string, ih metainfo.Infohash, d digest.Digest, size int64,
) (*LayerReader, error) {
	opening, cancel := context.WithTimeout(ctx, readerOpenTimeout)
	defer cancel()
	c, err := s.dialTorrent(opening, peerAddr{ih, peer}, true)
	if err != nil {
		return nil, err
	}
	r := newLayerReader(ctx, c, ih, d, func(k swarmdefs.Kind) {
		if k == swarmdefs.BadPiece {
			s.ban(peer)
		}
		s.cfg.Observe(peer, swarmdefs.Event{Kind: k, Infohash: ih})
	})
	if err := r.fetchLayout(size); err != nil {
		return nil, errors.Join(fmt.Errorf("opening %s: %w", ih, eofIsUnexpected(err)), r.Close())
	}
	return r, nil
}

func newLayerReader(ctx context.Context, c net.Conn, ih metainfo.Infohash, d digest.Digest, report func(swarmdefs.Kind)) *LayerReader {
	return &LayerReader{
		conn:   c,
		in:     newFrameGuard(c, ih, report, func() {}),
		stop:   context.AfterFunc(ctx, func() { _ = c.Close() }),
		report: report,
		digest: d,
	}
}

// handshake returns the peer's ID for BEP 9 messages.
func (r *LayerReader) handshake() (byte, error) {
	const fastAndExtensions = "\x00\x00\x00\x00\x00\x10\x00\x04"
	b := []byte(protocolHeader + fastAndExtensions + string(r.in.ih[:]) + rand.Text()[:20])
	b = appendFrame(b, frameExtended, fmt.Appendf([]byte{0}, "d1:md11:ut_metadatai%deee", readerMetadataID))
	b = appendFrame(appendFrame(b, frameHaveNone, nil), frameInterested, nil)
	if err := r.send(b, readerOpenTimeout); err != nil {
		return 0, err
	}
	if _, err := io.CopyN(io.Discard, r.in, int64(handshakeSize)); err != nil {
		return 0, err
	}
	body, err := r.receive([]byte{frameExtended, 0})
	if err != nil {
		return 0, err
	}
	var theirs struct {
		IDs map[string]int `bencode:"m"`
	}
	dec := bencode.NewDecoder(bytes.NewReader(body))
	dec.MaxStrLen = maxExtended
	err = dec.Decode(&theirs)
	return byte(theirs.IDs["ut_metadata"]), err
}

// fetchLayout downloads the info dict and checks it.
func (r *LayerReader) fetchLayout(size int64) error {
	id, err := r.handshake()
	if err != nil {
		return err
	}
	var info []byte
	for left := min(metainfo.LayerInfoSize(r.digest.Encoded(), size), metainfo.MaxInfo); left > 0; left -= metadataPiece {
		request := fmt.Appendf([]byte{id}, "d8:msg_typei0e5:piecei%dee", len(info)/metadataPiece)
		if err := r.send(appendFrame(nil, frameExtended, request), readerTimeout); err != nil {
			return err
		}
		body, err := r.receive([]byte{frameExtended, readerMetadataID})
		if err != nil {
			return err
		}
		header := len(body) - int(min(left, metadataPiece))
		if header < 0 {
			return fmt.Errorf("%w: the peer has none of this size", metainfo.ErrBadInfo)
		}
		info = append(info, body[header:]...)
	}
	if metainfo.InfohashOf(info) != r.in.ih {
		return fmt.Errorf("%w: it has another infohash", metainfo.ErrBadInfo)
	}
	if err = metainfo.CheckLayerInfo(info, r.digest.Encoded(), size); err == nil {
		r.layout, err = metainfo.Parse(info)
	}
	return err
}

// BytesAt returns at least one byte from off on, verified against the torrent. They are valid until the next call.
// It returns [metainfo.ErrWrongPiece] if the peer lies, and [swarmdefs.ErrWrongContent] in place of the last piece if
// the torrent does. After an error, r can only be closed.
func (r *LayerReader) BytesAt(off int64) ([]byte, error) {
	if off < 0 || off >= r.layout.Size {
		return nil, io.EOF
	}
	if off >= r.next || off < r.next-int64(len(r.piece)) {
		if err := r.load(int(off / r.layout.PieceLength)); err != nil {
			r.piece = nil
			return nil, eofIsUnexpected(err)
		}
	}
	return r.piece[off%r.layout.PieceLength:], nil
}

func (r *LayerReader) load(piece int) error {
	from, n := r.layout.Extent(piece)
	for r.next != from && r.next < r.requested {
		if _, err := r.nextBlock(0); err != nil {
			return err
		}
	}
	if r.next != from {
		r.next, r.requested, r.ahead = from, from, 0
	}
	for r.piece = r.piece[:0]; r.next < from+n; {
		r.ahead = min(r.ahead+1, maxReaderRequests)
		b, err := r.nextBlock(r.ahead)
		if err != nil {
			return err
		}
		r.piece = append(r.piece, b...)
	}
	whole, err := r.layout.Verify(piece, bytes.NewReader(r.piece))
	if err != nil {
		r.report(swarmdefs.BadPiece)
	} else if r.next == r.layout.Size && whole != r.digest {
		err = swarmdefs.ErrWrongContent
	}
	return err
}

// nextBlock requests what is missing of the next ahead blocks, and returns the first.
func (r *LayerReader) nextBlock(ahead int64) ([]byte, error) {
	var requests []byte
	for r.requested < min(r.next+ahead*nodeChunk, r.layout.Size) {
		position, n := r.blockAt(r.requested)
		requests = appendFrame(requests, frameRequest, binary.BigEndian.AppendUint32(position, uint32(n)))
		r.requested += n
	}
	if err := r.send(requests, readerTimeout); err != nil {
		return nil, err
	}
	position, n := r.blockAt(r.next)
	body, err := r.receive([]byte{framePiece})
	if err != nil {
		return nil, err
	}
	data, ok := bytes.CutPrefix(body, position)
	if !ok || int64(len(data)) != n {
		return nil, errProtocol
	}
	r.next += n
	return data, nil
}

// blockAt returns the encoded piece and offset of the block that begins at off, and its length.
func (r *LayerReader) blockAt(off int64) (position []byte, n int64) {
	piece, begin := off/r.layout.PieceLength, off%r.layout.PieceLength
	position = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(piece)), uint32(begin))
	return position, min(nodeChunk, r.layout.PieceLength-begin, r.layout.Size-off)
}

// send writes b, and gives the peer timeout to respond.
func (r *LayerReader) send(b []byte, timeout time.Duration) error {
	err := r.conn.SetDeadline(time.Now().Add(timeout))
	if err == nil && len(b) > 0 {
		_, err = r.conn.Write(b)
	}
	return err
}

// receive returns the rest of the next message that begins with prefix. Other messages do not extend the deadline.
func (r *LayerReader) receive(prefix []byte) ([]byte, error) {
	for {
		var n uint32 // the guard limits it
		if err := binary.Read(r.in, binary.BigEndian, &n); err != nil {
			return nil, err
		}
		r.message = slices.Grow(r.message[:0], int(n))[:n]
		for part := range slices.Chunk(r.message, standardChunk) {
			_, err := io.ReadFull(r.in, part)
			if err == nil && bytes.HasPrefix(r.message, prefix) {
				err = r.send(nil, readerTimeout)
			}
			if err != nil {
				return nil, err
			}
		}
		if rest, ok := bytes.CutPrefix(r.message, prefix); ok {
			return rest, nil
		}
		if n > 0 && r.message[0] == frameReject {
			return nil, errNotServed
		}
	}
}

// Close closes the stream to the peer.
func (r *LayerReader) Close() error {
	r.stop()
	return r.conn.Close()
}

func appendFrame(b []byte, kind byte, payload []byte) []byte {
	return append(append(binary.BigEndian.AppendUint32(b, uint32(1+len(payload))), kind), payload...)
}
