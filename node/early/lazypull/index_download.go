package lazypull

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// maxIndexWriters limits the indexes from one holder that are parsed and stored at once.
const maxIndexWriters = 4

// An indexDownload gets the info dictionary, the file index and the resume points of a layer.
type indexDownload struct {
	layer  *layer
	result *pendingLayer
	err    error
}

// fetchMetadata downloads and stores the info dictionaries and file indexes of layers. Each comes from the first of its
// holders whose copies match the signed hashes.
func (s *Starter) fetchMetadata(
	ctx context.Context, lease *blobs.Lease, layers []*layer, src sources,
) ([]*pendingLayer, error) {
	all := make([]*indexDownload, len(layers))
	for i, l := range layers {
		all[i] = &indexDownload{layer: l, err: errNotAvailable}
	}
	for round := range max(maxHolders, s.cfg.Holders) {
		byHolder := map[peer.ID][]*indexDownload{}
		for _, d := range all {
			if holders := src[d.layer.ID].holders; d.err != nil && round < len(holders) {
				byHolder[holders[round]] = append(byHolder[holders[round]], d)
			}
		}
		var wg sync.WaitGroup
		for holder, downloads := range byHolder {
			wg.Go(func() { s.fetchMetadataFrom(ctx, lease, holder, downloads) })
		}
		wg.Wait()
	}
	pending := make([]*pendingLayer, len(layers))
	for i, d := range all {
		if errors.Is(d.err, layerindex.ErrUnmountable) {
			return nil, d.err
		}
		if d.err != nil {
			return nil, fmt.Errorf("getting the index of a layer: %w", cmp.Or(context.Cause(ctx), d.err))
		}
		from := src[d.layer.ID]
		if own, err := s.orderOf(blobOf(d.layer.Mount)); err == nil {
			from.order = own
		}
		pending[i] = d.result
		pending[i].holders, pending[i].earlierReads = slices.Clone(from.holders), decodeOrder(from.order)
	}
	return pending, nil
}

// fetchMetadataFrom runs downloads in one round trip. Those that the holder does not answer keep their error.
func (s *Starter) fetchMetadataFrom(ctx context.Context, lease *blobs.Lease, holder peer.ID, all []*indexDownload) {
	c, err := s.openStream(ctx, holder)
	if err != nil {
		return
	}
	defer c.Close()
	c.idleTimeout = prepareTimeout / 2 // the peer may have to read the whole layer first
	var asks []request
	for _, d := range all {
		for _, kind := range []byte{opInfo, opIndex, opPoints} {
			asks = append(asks, request{kind: kind, digest: blobOf(d.layer.Mount)})
		}
	}
	if c.send(asks...) != nil {
		return
	}
	var writers errgroup.Group
	writers.SetLimit(maxIndexWriters)
	defer writers.Wait()
	for _, d := range all {
		info, err := c.receive(metainfo.MaxInfo)
		if err != nil {
			return
		}
		index, err := c.receive(layerindex.MaxSize)
		if err != nil {
			return
		}
		points, err := c.receive(maxPointsBytes)
		if err != nil && !errors.Is(err, errNotAvailable) {
			return
		}
		writers.Go(func() error {
			d.result, d.err = s.storeMetadata(ctx, lease, holder, d.layer, info, index)
			if d.err == nil {
				d.result.setPoints(points)
			}
			return nil
		})
	}
}

// storeMetadata verifies and stores what holder has sent for l.
func (s *Starter) storeMetadata(
	ctx context.Context, lease *blobs.Lease, holder peer.ID, l *layer, info, index []byte,
) (*pendingLayer, error) {
	isWrongInfo := metainfo.InfohashOf(info).String() != l.Pieces
	if isWrongInfo && l.Packed == "" && !l.isUpstream() { // all else may be the fault of the signer
		s.deps.Peers.Penalize(holder, reputation.BadPiece)
	}
	if isWrongInfo || digest.FromBytes(index).String() != l.Index {
		return nil, errIndexMismatch
	}
	l.Info = digest.FromBytes(info)
	lease.Add(l.Info)
	c, err := newPendingLayer(l, info, index)
	for _, b := range [][]byte{info, index} {
		if err == nil {
			_, err = s.deps.Content.CacheBytes(ctx, b)
		}
	}
	return c, err
}

// setPoints applies a holder's response to opPoints. Without a valid one, all pieces come from peers.
func (c *pendingLayer) setPoints(response []byte) {
	points, err := decodePoints(response, c.Mount)
	if err != nil || c.secretKey == "" { // the pieces of a release's plain layer are part of its download anyway
		return
	}
	c.points = points
	if response[0] != isCrowded {
		return
	}
	c.crowdPieces = c.layout.NumPieces() / crowdShare
	if c.claim == nil {
		c.crowdPieces = max(c.crowdPieces, int(releaseCrowdBytes/c.layout.PieceLength))
	}
}
