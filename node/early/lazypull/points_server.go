package lazypull

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// points answers opPoints for a layer of the given format.
func (ss *serverStream) points(q request, format layerindex.Compression) ([]byte, error) {
	s := ss.starter
	response := []byte{s.server.recordStart(ss.to, q)}
	switch format {
	case layerindex.Uncompressed:
		return response, nil
	case layerindex.Gzip:
		t, err := s.tarOf(s.ctx, q.digest)
		if err != nil {
			return nil, err
		}
		if response = append(response, t.Map().Encode()...); len(response) <= maxPointsBytes {
			return response, nil
		}
	}
	return nil, api.ErrNotFound
}

// recordStart notes that a peer starts the layer of q. It returns isCrowded if another has just done so, or else 0.
func (ps *pieceServer) recordStart(p peer.ID, q request) (flag byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.hasOtherStart(p, q.digest) {
		flag = isCrowded
	}
	ps.served.Set(q, servedPiece{to: p, at: time.Now()})
	return flag
}

// hasOtherStart reports whether a peer other than p has just started layer d.
func (ps *pieceServer) hasOtherStart(p peer.ID, d digest.Digest) bool {
	last, _ := ps.served.Get(request{kind: opPoints, digest: d})
	return last.to != p && time.Since(last.at) < busyHolderDelay
}

// window answers opWindow.
func (ss *serverStream) window(q request) ([]byte, error) {
	l, err := ss.layer(q.digest)
	if err != nil {
		return nil, err
	}
	if int64(q.piece) >= int64(len(l.points)) {
		return nil, api.ErrNotFound
	}
	p := l.points[q.piece]
	window, err := l.gzip.WindowAt(p)
	return append(binary.BigEndian.AppendUint64(nil, uint64(p.Out)), window...), err
}

// block answers opBlock. The bytes are valid until the next reply.
func (ss *serverStream) block(q request) ([]byte, error) {
	if ss.starter.server.hasOtherStart(ss.to, q.digest) {
		return nil, errNotAvailable // the peer then asks for pieces, which the others can relay
	}
	l, err := ss.layer(q.digest)
	if err != nil {
		return nil, err
	}
	ss.buffer = slices.Grow(ss.buffer[:0], blockSize)[:blockSize]
	n, err := l.files[0].ReadAt(ss.buffer, int64(q.piece)*blockSize)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return ss.buffer[:n], err
}
