package lazypull

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// serveIdleTimeout is how long a taker may ask nothing, or read nothing.
	serveIdleTimeout = time.Minute
	// maxServedStreams bounds the streams that are served at once, each of which holds a piece twice.
	maxServedStreams = 64
)

// pieceServer is what holders remember for takers. The zero value is ready.
type pieceServer struct {
	buildLocks transfers.KeyedMutex

	mu       sync.Mutex
	streams  []peer.ID       // the takers that are served, once for each stream
	metadata []layerMetadata // the newest last
	served   map[request]servedPiece
}

func (g *pieceServer) acquire(taker peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.streams = append(g.streams, taker)
	return len(g.streams) <= maxServedStreams
}

func (g *pieceServer) release(taker peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.streams, taker)
	g.streams = slices.Delete(g.streams, i, i+1)
}

// ServeStream serves a stream that a peer opened for an early start, after its first byte, and closes it.
func (s *Starter) ServeStream(to peer.ID, c net.Conn) {
	defer c.Close()
	defer context.AfterFunc(s.ctx, func() { _ = c.Close() })()
	defer s.server.release(to)
	if !s.server.acquire(to) {
		return
	}
	r, asked := bufio.NewReader(c), make([]byte, requestSize)
	var out []byte
	g := &serverStream{Starter: s, to: to}
	defer g.tar.close()
	for c.SetDeadline(time.Now().Add(serveIdleTimeout)) == nil {
		if _, err := io.ReadFull(r, asked); err != nil {
			return
		}
		b, err := g.reply(decodeRequest(asked))
		out = append(out[:0], formNone, 0, 0, 0, 0)
		if r, ok := errors.AsType[referral](err); ok {
			out = append(binary.BigEndian.AppendUint32(append(out[:0], formReferral), uint32(len(r.to))), r.to...)
		} else if err == nil {
			out = appendResponse(out[:0], b)
		}
		for part := range slices.Chunk(out, 64<<10) { // a slow link has the time for each
			if _, err = c.Write(part); err != nil || c.SetDeadline(time.Now().Add(serveIdleTimeout)) != nil {
				s.log.Debug("a taker of pieces left", "peer", to, "err", err)
				return
			}
		}
	}
}

// serverStream is the holder's end of one stream.
type serverStream struct {
	*Starter
	to     peer.ID
	buffer []byte
	tar    tarPieceReader
}

// reply gives only what an accepted release covers.
func (g *serverStream) reply(q request) ([]byte, error) {
	isPiece := q.kind == opPiece || q.kind == opPieceDirect
	switch {
	case q.kind == opOrder:
		return g.orderOf(q.digest)
	case g.deps.Pause.Active():
		return nil, errdefs.ErrPaused
	case !g.deps.Seeder.MayServeBlob(g.ctx, q.digest):
		if isPiece {
			return g.relayPiece(q.digest, int(q.piece))
		}
		return nil, errdefs.ErrNotFound
	}
	size, err := g.deps.Blobs.Stat(q.digest)
	if err != nil || q.kind == opHas {
		return nil, err
	}
	if q.kind == opPiece {
		if other := g.server.refer(g.to, q); other != "" {
			return nil, referral{other}
		}
	}
	switch isGzip := g.deps.Seeder.IsGzip(q.digest); {
	case q.kind == opIndex:
		found, err := g.server.metadataOf(g.ctx, g.Starter, q.digest)
		return found.index, err
	case q.kind == opInfo && isGzip:
		found, err := g.server.metadataOf(g.ctx, g.Starter, q.digest)
		return found.info, err
	case q.kind == opInfo:
		t, err := g.deps.Seeder.KnownLayer(q.digest)
		return t.Info, err
	case isPiece && isGzip:
		return g.tar.piece(g.Starter, q.digest, int(q.piece))
	case isPiece:
		return g.piece(q, size)
	}
	return nil, errdefs.ErrNotFound
}

func (g *serverStream) piece(q request, size int64) ([]byte, error) {
	length := metainfo.PieceLength(size)
	off := int64(q.piece) * length
	if off >= size {
		return nil, errdefs.ErrNotFound
	}
	f, err := g.deps.Blobs.Open(q.digest)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	n := int(min(length, size-off))
	g.buffer = slices.Grow(g.buffer[:0], n)[:n]
	_, err = f.ReadAt(g.buffer, off)
	return g.buffer, err
}
