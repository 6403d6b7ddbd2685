package lazypull

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// StreamMagic is the first byte of a lazy pull stream, a non-torrent stream opened with swarm.OpenBeside. The
// downloader then sends any number of requests, and the peer responds in order. Numbers are big-endian.
//
//	request   KIND(1) SHA-256(32) PIECE(4)
//	response  FORM(1) LENGTH(4) BYTES
//
// FORM is 0 if the data is not available, 1 for plain bytes, 2 for a zstd frame, and 3 for the peer ID of another
// downloader that has the piece. Pieces are those of the uncompressed tar. Responses are untrusted: the author
// signs the file index and the info dictionary that verifies pieces. The read order is only a hint.
const StreamMagic = 'e'

// Kinds of requests that a node sends to a peer during a lazy pull. An unknown kind is answered with formNone (not
// available).
const (
	opHas   = 'h' // asks whether the peer serves a layer; an empty payload means yes
	opInfo  = 'i' // requests the info dictionary of a layer's torrent
	opIndex = 'x' // requests the index of the files in a layer
	opPiece = 'p'
	// opPieceDirect requests a piece of a layer, and forbids a redirect to another peer.
	opPieceDirect = 'P'
	opOrder       = 'o' // requests a layer's read order
	opClaim       = 'c' // requests a member's signed claim about a layer; see anyFormat
	// opPoints requests the resume points of a gzip or plain layer: isCrowded or 0, and for gzip a gzipat.Map. A member
	// that answers also serves urgent ranges of the blob.
	opPoints = 'r'
	opWindow = 'w' // requests OFFSET(8) WINDOW of the resume point whose index is PIECE
	opBlock  = 'b' // requests the blockSize bytes of the blob itself whose index is PIECE
)

const (
	formNone = iota
	formPlain
	formCompressed
	formReferral
)

// responseTimeout is how long a peer may be silent while a response is outstanding.
const responseTimeout = 5 * time.Second

const maxPeerID = 64 // maximum length of a peer ID in a response, in bytes

var errNotAvailable = errors.New("no reachable node serves it")

type request struct {
	kind   byte
	digest digest.Digest
	piece  uint32
}

const requestSize = 1 + sha256.Size + 4

func decodeRequest(b []byte) request {
	return request{b[0], digest.NewDigestFromBytes(digest.SHA256, b[1:1+sha256.Size]), binary.BigEndian.Uint32(b[1+sha256.Size:])}
}

// stream is the downloader's end of a lazy pull stream. It is not safe for concurrent use.
type stream struct {
	conn        net.Conn
	r           *bufio.Reader
	idleTimeout time.Duration
	unwatch     func() bool
}

// openStream opens a stream to a peer, which ends with ctx.
func (s *Starter) openStream(ctx context.Context, p peer.ID) (*stream, error) {
	opening, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	conn, err := s.deps.Swarm.OpenBeside(opening, p.String())
	if err != nil {
		return nil, err
	}
	c := &stream{conn: conn, idleTimeout: responseTimeout, unwatch: context.AfterFunc(ctx, func() { _ = conn.Close() })}
	c.r = bufio.NewReaderSize(idleTimeoutReader{c}, 64<<10)
	if _, err := conn.Write([]byte{StreamMagic}); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// idleTimeoutReader renews the stream's read deadline before each read, so that only a silent peer times out.
type idleTimeoutReader struct{ *stream }

func (c idleTimeoutReader) Read(b []byte) (int, error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(c.idleTimeout)); err != nil {
		return 0, err
	}
	return c.conn.Read(b)
}

func (c *stream) Close() error {
	c.unwatch()
	return c.conn.Close()
}

func (c *stream) send(all ...request) error {
	if len(all) == 0 {
		return nil
	}
	b := make([]byte, 0, len(all)*requestSize)
	for _, q := range all {
		var sum [sha256.Size]byte
		if q.digest.Algorithm() == digest.SHA256 { // other digests are sent as zeros, which match nothing
			_, _ = hex.Decode(sum[:], []byte(q.digest.Encoded()))
		}
		b = binary.BigEndian.AppendUint32(append(append(b, q.kind), sum[:]...), q.piece)
	}
	if err := c.conn.SetWriteDeadline(time.Now().Add(c.idleTimeout)); err != nil {
		return err
	}
	_, err := c.conn.Write(b)
	return err
}

// receive reads the next response, whose payload may have at most limit bytes.
func (c *stream) receive(limit int) ([]byte, error) { return readResponse(c.r, limit) }

func readResponse(r io.Reader, limit int) ([]byte, error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	form, n := head[0], int64(binary.BigEndian.Uint32(head[1:]))
	if form > formReferral || (form == formReferral && n > maxPeerID) || (form != formReferral && n > int64(limit)) ||
		(form == formNone && n > 0) {
		return nil, fmt.Errorf("%w: an answer of form %d with %d bytes", api.ErrMalformed, form, n)
	}
	if form == formNone {
		return nil, errNotAvailable
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil || form == formPlain {
		return b, err
	}
	if form == formReferral {
		to, err := peer.IDFromBytes(b)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
		return nil, referral{to}
	}
	var frame zstd.Header
	if err := frame.Decode(b); err != nil || !frame.HasFCS || frame.FrameContentSize > uint64(limit) {
		return nil, fmt.Errorf("%w: an answer does not unpack to at most %d bytes", api.ErrMalformed, limit)
	}
	b, err := decompressor().DecodeAll(b, make([]byte, 0, frame.FrameContentSize))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return b, nil
}

// appendResponse appends a response with payload b to out, compressed if that is shorter.
func appendResponse(out, b []byte) []byte {
	const minCompressSize = 1 << 10 // smaller zstd frames omit their content size
	head := len(out)
	out = append(out, formCompressed, 0, 0, 0, 0)
	if len(b) >= minCompressSize {
		out = compressor().EncodeAll(b, out)
	}
	if n := len(out) - head - 5; n == 0 || n >= len(b) {
		out = append(slices.Grow(out[:head+5], len(b)), b...)
		out[head] = formPlain
	}
	binary.BigEndian.PutUint32(out[head+1:], uint32(len(out)-head-5))
	return out
}

// The shared zstd encoder and decoder are created on first use. Their options are valid, so errors are ignored.
var (
	// For programs and libraries, the default level sends 7 % less than the fastest, and takes 0.6 ms more for a piece.
	// At 100 Mbit/s that is even for a single piece, and a gain for several.
	compressor = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedDefault), zstd.WithEncoderConcurrency(2),
			zstd.WithWindowSize(1<<20), zstd.WithEncoderCRC(false))
		return e
	})
	decompressor = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxMemory(layerindex.MaxSize))
		return d
	})
)
