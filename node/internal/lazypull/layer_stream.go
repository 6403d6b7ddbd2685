package lazypull

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// layerStreamTimeout is how long a peer that has a layer may send nothing. Its uploads may be rate-limited.
const layerStreamTimeout = 3 * responseTimeout

// LayerStreams implements [images.LayerStreams] with the requests for single pieces, which need no file.
type LayerStreams struct{ swarm Swarm }

// NewLayerStreams returns a LayerStreams that reaches peers through swarm.
func NewLayerStreams(swarm Swarm) *LayerStreams { return &LayerStreams{swarm} }

// Open implements [images.LayerStreams].
func (ls *LayerStreams) Open(ctx context.Context, from peer.ID, layer image.TorrentBlob) (images.LayerStream, error) {
	c, err := openStream(ctx, ls.swarm, from)
	if err != nil {
		return nil, err
	}
	s := &layerStream{stream: c, layer: layer, pieceOp: opRawPiece, ban: func() { ls.swarm.Ban(from.String()) }}
	if err = s.readLayout(opRawInfo); errors.Is(err, errNotAvailable) {
		s.pieceOp = opPieceDirect // earlier versions have only these, which differ for gzip layers
		err = s.readLayout(opInfo)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.idleTimeout = layerStreamTimeout
	return s, nil
}

// A layerStream keeps one piece in memory, and requests more ahead the longer it is read in order.
type layerStream struct {
	*stream
	layer   image.TorrentBlob
	layout  *metainfo.Layout
	pieceOp byte
	ban     func()

	piece           []byte // the verified piece next-1, or nil
	next, requested int    // responses are due for the pieces in between
	ahead           int
}

func (s *layerStream) readLayout(op byte) error {
	if err := s.send(request{kind: op, digest: s.layer.Digest}); err != nil {
		return err
	}
	info, err := s.receive(metainfo.MaxInfo)
	if err != nil {
		return err
	}
	if metainfo.InfohashOf(info).String() != s.layer.Infohash {
		return fmt.Errorf("%w: it has another infohash", metainfo.ErrBadInfo)
	}
	if err = metainfo.CheckLayerInfo(info, s.layer.Digest.Encoded(), s.layer.Size); err == nil {
		s.layout, err = metainfo.Parse(info)
	}
	return err
}

// BytesAt implements [images.LayerStream].
func (s *layerStream) BytesAt(off int64) ([]byte, error) {
	if i := int(off / s.layout.PieceLength); s.piece == nil || i != s.next-1 {
		if err := s.load(i); err != nil {
			return nil, err
		}
	}
	return s.piece[off%s.layout.PieceLength:], nil
}

func (s *layerStream) load(i int) error {
	if s.piece = nil; i != s.next {
		for ; s.next < s.requested; s.next++ {
			if _, err := s.receive(int(s.layout.PieceLength)); err != nil {
				return err
			}
		}
		s.next, s.requested, s.ahead = i, i, 0
	}
	var more []request
	for ; s.requested <= min(i+s.ahead, s.layout.NumPieces()-1); s.requested++ {
		more = append(more, request{s.pieceOp, s.layer.Digest, uint32(s.requested)})
	}
	s.ahead = min(s.ahead+1, int(maxReadAhead/s.layout.PieceLength))
	if err := s.send(more...); err != nil {
		return err
	}
	_, size := s.layout.Extent(i)
	b, err := s.receive(int(size))
	if err != nil {
		return err
	}
	whole, err := s.layout.Verify(i, bytes.NewReader(b))
	if err != nil || int64(len(b)) != size {
		s.ban()
		return metainfo.ErrWrongPiece
	}
	if s.next++; s.next == s.layout.NumPieces() && whole != s.layer.Digest {
		return images.ErrWrongTorrent
	}
	s.piece = b
	return nil
}
