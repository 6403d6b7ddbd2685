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
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// serveIdleTimeout is how long a peer may go without sending a request or reading a response.
	serveIdleTimeout = time.Minute
	// maxServedStreams limits the open streams on which peers request layer pieces. Each buffers three copies of a
	// piece.
	maxServedStreams = 64
	// maxQueuedRequests limits how many requests of a stream are read ahead of their responses.
	maxQueuedRequests = 512
)

// A pieceServer serves layer pieces to peers that run an image while downloading it. It holds the state that their
// streams share.
type pieceServer struct {
	indexer    indexer
	buildLocks transfers.KeyedMutex
	indexing   sync.Map // the running *indexJob of each layer

	mu       sync.Mutex
	streams  []peer.ID       // the remote peer of each open stream
	metadata []layerMetadata // cached layer indexes, oldest first; limited by total bytes
	served   *lru.LRU[request, servedPiece]
}

func newPieceServer(indexer indexer) *pieceServer {
	return &pieceServer{indexer: indexer, served: lru.New[request, servedPiece](maxServedPieces)}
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
	defer s.server.release(to)
	if !s.server.acquire(to) {
		return
	}
	ss := &serverStream{
		starter:  s,
		to:       to,
		released: access.NewGate(s.deps.Blobs, s.deps.Gates.Origins),
		layers:   map[digest.Digest]*servedLayer{},
	}
	defer ss.closeLayers()
	replies, responses := make(chan reply, maxQueuedRequests), make(chan []byte)
	g, ctx := errgroup.WithContext(s.ctx)
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	g.Go(func() error { ss.acceptRequests(c, replies); return nil })
	g.Go(func() error { return writeResponses(c, responses) })
	var out, sending []byte // the next response is prepared while the last is being sent
	for next := range replies {
		if ctx.Err() != nil {
			continue
		}
		out = next.appendTo(out[:0])
		select {
		case responses <- out:
			out, sending = sending, out
		case <-ctx.Done():
		}
	}
	close(responses)
	if err := g.Wait(); err != nil {
		s.log.Debug("a peer closed its piece stream", "peer", to, "err", err)
	}
}

// A reply computes the payload of a response. The replies of a stream are called in order, one at a time.
type reply func() ([]byte, error)

func (r reply) appendTo(out []byte) []byte {
	b, err := r()
	if r, ok := errors.AsType[referral](err); ok {
		return append(binary.BigEndian.AppendUint32(append(out, formReferral), uint32(len(r.to))), r.to...)
	}
	if err != nil {
		return append(out, formNone, 0, 0, 0, 0)
	}
	return appendResponse(out, b)
}

// acceptRequests queues a reply for each request, until c ends or is idle.
func (ss *serverStream) acceptRequests(c net.Conn, replies chan<- reply) {
	defer close(replies)
	r, asked := bufio.NewReader(c), make([]byte, requestSize)
	for c.SetReadDeadline(time.Now().Add(serveIdleTimeout)) == nil {
		if _, err := io.ReadFull(r, asked); err != nil {
			return
		}
		if q := decodeRequest(asked); q.kind == opClaim {
			replies <- ss.beginClaim(q)
		} else {
			replies <- func() ([]byte, error) { return ss.reply(q) }
		}
	}
}

func writeResponses(c net.Conn, responses <-chan []byte) error {
	for out := range responses {
		for part := range slices.Chunk(out, 64<<10) { // renew the deadlines per chunk, for slow links
			if err := c.SetDeadline(time.Now().Add(serveIdleTimeout)); err != nil {
				return err
			}
			if _, err := c.Write(part); err != nil {
				return err
			}
		}
	}
	return nil
}

// A serverStream is the serving end of a stream on which a peer requests pieces of layers.
type serverStream struct {
	starter  *Starter
	to       peer.ID
	released *access.Gate

	// Only replies use these.
	buffer []byte
	layers map[digest.Digest]*servedLayer
}

// mayServe reports whether a stored blob belongs to a valid release, or is cached and the peer may download it.
func (ss *serverStream) mayServe(d digest.Digest) bool {
	s := ss.starter
	isReleased := ss.released.Allows(s.ctx, access.As(access.Stranger), "", d)
	return (isReleased && s.deps.Seeder.MayGive(ss.to, d)) ||
		(s.cfg.Site && s.deps.Site.MayServeMember(ss.to, d))
}

// open opens a stored blob for the peer.
func (ss *serverStream) open(d digest.Digest) (*os.File, error) {
	s := ss.starter
	f, err := ss.released.Open(s.ctx, access.As(access.Stranger), "", d)
	if api.IsNotFound(err) && s.cfg.Site {
		return s.deps.Site.OpenForMember(s.ctx, ss.to, d)
	}
	return f, err
}

// reply returns the response to a peer's request q. It checks access each time, also for a layer that is open.
func (ss *serverStream) reply(q request) ([]byte, error) {
	s := ss.starter
	isPiece := q.kind == opPiece || q.kind == opPieceDirect
	switch {
	case q.kind == opOrder && (s.isFetchingRelease(q.digest) || ss.mayServe(q.digest)):
		return s.orderOf(q.digest)
	case s.deps.Pause.Active():
		return nil, api.ErrPaused
	case !ss.mayServe(q.digest):
		if isPiece {
			return s.relayPiece(ss.to, q.digest, int(q.piece))
		}
		return nil, api.ErrNotFound
	}
	if isPiece {
		return ss.piece(q)
	}
	if q.kind == opBlock {
		return ss.block(q)
	}
	format, _, err := ss.formatOf(q.digest)
	switch {
	case err != nil, q.kind == opHas:
		return nil, err
	case q.kind == opIndex:
		s.deps.Seeder.RecordUpload(ss.to, q.digest)
		found, err := s.server.metadataOf(s.ctx, q.digest)
		return found.index, err
	case q.kind == opPoints:
		return ss.points(q, format)
	case q.kind == opWindow && format == layerindex.Gzip:
		return ss.window(q)
	case q.kind == opInfo:
		return s.infoOf(q.digest, format)
	}
	return nil, api.ErrNotFound
}

// formatOf returns the format and size of a stored layer. Only members can make this node spend space on a zstd layer.
func (ss *serverStream) formatOf(d digest.Digest) (layerindex.Compression, int64, error) {
	s := ss.starter
	format, size, err := s.deps.Indexer.CompressionOf(d)
	if format == layerindex.Zstd && (!s.cfg.Site || !s.deps.Site.MayServeMember(ss.to, d)) {
		err = api.ErrNotFound
	}
	return format, size, err
}

// infoOf returns the info dictionary of a stored layer's tar.
func (s *Starter) infoOf(d digest.Digest, format layerindex.Compression) ([]byte, error) {
	if format == layerindex.Uncompressed {
		if t, err := s.deps.Content.KnownLayer(d); err == nil {
			return t.Info, nil
		}
	}
	t, err := s.tarOf(s.ctx, d)
	if err != nil {
		return nil, err
	}
	return t.Info, nil
}
