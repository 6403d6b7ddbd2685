package lazypull

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/singleflight"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// serveIdleTimeout is how long a peer may go without sending a request or reading a response.
	serveIdleTimeout = time.Minute
	// maxServedStreams limits the open streams on which peers request layer pieces. Each buffers two copies of a
	// piece.
	maxServedStreams = 64
)

// A pieceServer serves layer pieces to peers that run an image while downloading it. It holds the state that their
// streams share.
type pieceServer struct {
	indexer    indexer
	buildLocks transfers.KeyedMutex
	indexing   singleflight.Group // by layer

	mu       sync.Mutex
	streams  []peer.ID       // the remote peer of each open stream
	metadata []layerMetadata // cached layer indexes, oldest first; limited by total bytes
	served   *cache.LRU[request, servedPiece]
}

func newPieceServer(indexer indexer) *pieceServer {
	return &pieceServer{indexer: indexer, served: cache.New[request, servedPiece](maxServedPieces)}
}

func (ps *pieceServer) acquire(remote peer.ID) bool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.streams = append(ps.streams, remote)
	return len(ps.streams) <= maxServedStreams
}

func (ps *pieceServer) release(remote peer.ID) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	i := slices.Index(ps.streams, remote)
	ps.streams = slices.Delete(ps.streams, i, i+1)
}

// ServeStream answers a peer's lazy pull requests on c, and closes c. The caller has already read StreamMagic.
func (s *Starter) ServeStream(to peer.ID, c net.Conn) {
	defer c.Close()
	defer context.AfterFunc(s.ctx, func() { _ = c.Close() })()
	defer s.server.release(to)
	if !s.server.acquire(to) {
		return
	}
	r, asked := bufio.NewReader(c), make([]byte, requestSize)
	var out []byte
	ss := &serverStream{starter: s, to: to, released: access.NewGate(s.deps.Blobs, s.deps.Seeder.Origins)}
	defer ss.tar.close()
	for c.SetDeadline(time.Now().Add(serveIdleTimeout)) == nil {
		if _, err := io.ReadFull(r, asked); err != nil {
			return
		}
		b, err := ss.reply(decodeRequest(asked))
		out = append(out[:0], formNone, 0, 0, 0, 0)
		if r, ok := errors.AsType[referral](err); ok {
			out = append(binary.BigEndian.AppendUint32(append(out[:0], formReferral), uint32(len(r.to))), r.to...)
		} else if err == nil {
			out = appendResponse(out[:0], b)
		}
		for part := range slices.Chunk(out, 64<<10) { // renew the deadline per chunk, for slow links
			if _, err = c.Write(part); err != nil || c.SetDeadline(time.Now().Add(serveIdleTimeout)) != nil {
				s.log.Debug("a peer closed its piece stream", "peer", to, "err", err)
				return
			}
		}
	}
}

// A serverStream is the serving end of a stream on which a peer requests pieces of layers.
type serverStream struct {
	starter  *Starter
	to       peer.ID
	released *access.Gate
	buffer   []byte
	tar      tarPieceReader
}

// mayServe reports whether a stored blob belongs to a valid release, or is cached and the peer may download it.
func (ss *serverStream) mayServe(d digest.Digest) bool {
	s := ss.starter
	return ss.released.Allows(s.ctx, access.As(access.Stranger), "", d) ||
		s.cfg.Site && s.deps.Upstream.MayServeMember(ss.to, d)
}

// open opens a stored blob for the peer.
func (ss *serverStream) open(d digest.Digest) (*os.File, error) {
	s := ss.starter
	f, err := ss.released.Open(s.ctx, access.As(access.Stranger), "", d)
	if errdefs.IsNotFound(err) && s.cfg.Site {
		return s.deps.Upstream.OpenForMember(s.ctx, ss.to, d)
	}
	return f, err
}

// reply returns the response to a peer's request q.
func (ss *serverStream) reply(q request) ([]byte, error) {
	s := ss.starter
	isPiece := q.kind == opPiece || q.kind == opPieceDirect
	switch {
	case q.kind == opOrder && (s.isFetchingRelease(q.digest) || ss.mayServe(q.digest)):
		return s.orderOf(q.digest)
	case s.deps.Pause.Active():
		return nil, errdefs.ErrPaused
	case !ss.mayServe(q.digest):
		if isPiece {
			return s.relayPiece(ss.to, q.digest, int(q.piece))
		}
		return nil, errdefs.ErrNotFound
	}
	isGzip := s.deps.Indexer.IsGzip(q.digest) // also if only containerd stores the layer
	size, err := s.deps.Blobs.Stat(q.digest)
	if err != nil && !isGzip {
		return nil, err
	}
	if q.kind == opHas {
		return nil, nil
	}
	if q.kind == opPiece {
		if other := s.server.refer(ss.to, q); other != "" {
			return nil, referral{other}
		}
	}
	s.deps.Blobs.CheckLater(q.digest)
	s.deps.Seeder.RecordUpload(ss.to, q.digest)
	switch {
	case q.kind == opClaim && isGzip && s.cfg.Site:
		return s.signClaim(q.digest)
	case q.kind == opIndex:
		found, err := s.server.metadataOf(s.ctx, q.digest)
		return found.index, err
	case q.kind == opInfo && isGzip:
		found, err := s.server.metadataOf(s.ctx, q.digest)
		return found.info, err
	case q.kind == opInfo:
		t, err := s.deps.Seeder.KnownLayer(q.digest)
		return t.Info, err
	case isPiece && isGzip:
		return ss.tar.piece(ss, q.digest, int(q.piece))
	case isPiece:
		return ss.piece(q, size)
	}
	return nil, errdefs.ErrNotFound
}

func (ss *serverStream) piece(q request, size int64) ([]byte, error) {
	length := metainfo.PieceLength(size)
	off := int64(q.piece) * length
	if off >= size {
		return nil, errdefs.ErrNotFound
	}
	f, err := ss.open(q.digest)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	n := int(min(length, size-off))
	ss.buffer = slices.Grow(ss.buffer[:0], n)[:n]
	_, err = f.ReadAt(ss.buffer, off)
	return ss.buffer, err
}
