package early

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

	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// takerWithin is how long a taker may ask nothing, or read nothing.
	takerWithin = time.Minute
	// maxGiving bounds the streams that are served at once, each of which holds a piece twice.
	maxGiving = 64
)

// giver is what holders remember for takers. The zero value is ready.
type giver struct {
	making transfers.KeyedMutex

	mu      sync.Mutex
	streams []peer.ID // the takers that are served, once for each stream
	made    []made    // the newest last
	given   map[question]given
}

func (g *giver) enter(taker peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.streams = append(g.streams, taker)
	return len(g.streams) <= maxGiving
}

func (g *giver) leave(taker peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.streams, taker)
	g.streams = slices.Delete(g.streams, i, i+1)
}

// Give serves a stream that a peer opened for an early start, after its first byte, and closes it.
func (s *Starter) Give(to peer.ID, c net.Conn) {
	defer c.Close()
	defer context.AfterFunc(s.ctx, func() { _ = c.Close() })()
	defer s.giver.leave(to)
	if !s.giver.enter(to) {
		return
	}
	r, asked := bufio.NewReader(c), make([]byte, questionSize)
	var out []byte
	g := &giving{Starter: s, to: to}
	defer g.unpacking.close()
	for c.SetDeadline(time.Now().Add(takerWithin)) == nil {
		if _, err := io.ReadFull(r, asked); err != nil {
			return
		}
		b, err := g.reply(decodeQuestion(asked))
		out = append(out[:0], formNone, 0, 0, 0, 0)
		if r, ok := errors.AsType[referral](err); ok {
			out = append(binary.BigEndian.AppendUint32(append(out[:0], formReferral), uint32(len(r.to))), r.to...)
		} else if err == nil {
			out = appendAnswer(out[:0], b)
		}
		for part := range slices.Chunk(out, 64<<10) { // a slow link has the time for each
			if _, err = c.Write(part); err != nil || c.SetDeadline(time.Now().Add(takerWithin)) != nil {
				s.log.Debug("a taker of pieces left", "peer", to, "err", err)
				return
			}
		}
	}
}

// giving is the holder's end of one stream.
type giving struct {
	*Starter
	to        peer.ID
	buffer    []byte
	unpacking unpacking
}

// reply gives only what an accepted release covers.
func (g *giving) reply(q question) ([]byte, error) {
	isPiece := q.kind == askPiece || q.kind == askPieceOfYou
	switch {
	case q.kind == askOrder:
		return g.orderOf(q.digest)
	case g.IsPaused():
		return nil, problem.ErrPaused
	case !g.Seeding.MayGiveBlob(g.ctx, q.digest):
		if isPiece {
			return g.passOn(q.digest, int(q.piece))
		}
		return nil, problem.ErrNotFound
	}
	size, err := g.Blobs.Stat(q.digest)
	if err != nil || q.kind == askHas {
		return nil, err
	}
	if q.kind == askPiece {
		if other := g.giver.refer(g.to, q); other != "" {
			return nil, referral{other}
		}
	}
	switch isGzip := g.Seeding.IsGzip(q.digest); {
	case q.kind == askIndex:
		found, err := g.giver.of(g.ctx, g.Starter, q.digest)
		return found.index, err
	case q.kind == askInfo && isGzip:
		found, err := g.giver.of(g.ctx, g.Starter, q.digest)
		return found.info, err
	case q.kind == askInfo:
		t, err := g.Seeding.KnownLayer(q.digest)
		return t.Info, err
	case isPiece && isGzip:
		return g.unpacking.piece(g.Starter, q.digest, int(q.piece))
	case isPiece:
		return g.piece(q, size)
	}
	return nil, problem.ErrNotFound
}

func (g *giving) piece(q question, size int64) ([]byte, error) {
	length := metainfo.PieceLength(size)
	off := int64(q.piece) * length
	if off >= size {
		return nil, problem.ErrNotFound
	}
	f, err := g.Blobs.Open(q.digest)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	n := int(min(length, size-off))
	g.buffer = slices.Grow(g.buffer[:0], n)[:n]
	_, err = f.ReadAt(g.buffer, off)
	return g.buffer, err
}
