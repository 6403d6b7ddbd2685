package lazypull

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// holdersTimeout limits the search for peers that have an image's layers.
	holdersTimeout = 3 * time.Second
	// maxHolders limits the peers from which the pieces of one layer are requested.
	maxHolders = 4
)

// prepareFetch downloads the metadata needed to read the missing layers piece by piece, and reserves disk space for
// the whole image.
func (s *Starter) prepareFetch(ctx context.Context, p *mountPlan, missing []*layer) (*lazyFetch, error) {
	if err := s.checkAuthorSuffices(p); err != nil {
		return nil, err
	}
	if s.deps.Pause.Active() {
		return nil, errdefs.ErrPaused
	}
	s.mu.Lock()
	st := s.active[p.manifest]
	s.mu.Unlock()
	if st != nil {
		return st, nil // an earlier pull started the fetch
	}
	var digests []digest.Digest
	for _, l := range missing {
		digests = append(digests, l.blob())
	}
	holders, order := s.findHolders(ctx, p.Release.Infohash, p.manifest, digests, s.cfg.Holders)
	if len(holders) < s.cfg.Holders {
		return nil, fmt.Errorf("%d of the %d nodes that an early start needs have it", len(holders), s.cfg.Holders)
	}
	st = newLazyFetch(missing[0], p.layers)
	st.order = order
	for _, l := range missing {
		c, err := s.fetchMetadata(ctx, l, holders)
		if err != nil {
			return nil, err
		}
		c.holders = slices.Clone(holders)
		st.pending = append(st.pending, c)
	}
	var wants []blobs.Want
	for _, l := range p.layers {
		wants = append(wants, l.requiredBlobs()...)
	}
	var err error
	if st.release, err = s.deps.Blobs.Reserve(ctx, wants); err != nil {
		return nil, errdefs.SpaceError(err)
	}
	return st, nil
}

// findHolders returns peers that have all the given layers of an image. It stops once their number reaches enough, or
// it has asked all peers. order is the encoded list of pieces that a container of this image read at startup, from the
// first peer that sends one.
func (s *Starter) findHolders(
	ctx context.Context, infohash string, manifest digest.Digest, layers []digest.Digest, enough int,
) (holders []peer.ID, order []byte) {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, holdersTimeout)
	defer cancel()
	var mu sync.Mutex
	s.deps.Peers.EachPeer(ctx, peers.InfohashKey(ih), func(p peer.ID) {
		began := time.Now()
		has, said := s.probe(ctx, p, manifest, layers)
		mu.Lock()
		defer mu.Unlock()
		if order == nil {
			order = said
		}
		if !has || len(holders) == max(maxHolders, enough) {
			return
		}
		if holders = append(holders, p); len(holders) == enough { // wait briefly for peers with similar latency
			time.AfterFunc(min(time.Since(began)/2, holdersTimeout/30), cancel)
		}
	}, func() bool { return true })
	return holders, order
}

func (s *Starter) probe(
	ctx context.Context, p peer.ID, manifest digest.Digest, layers []digest.Digest,
) (has bool, order []byte) {
	c, err := s.openStream(ctx, p)
	if err != nil {
		return false, nil
	}
	defer c.Close()
	asks := []request{{kind: opOrder, digest: manifest}}
	for _, d := range layers {
		asks = append(asks, request{kind: opHas, digest: d})
	}
	if c.send(asks...) != nil {
		return false, nil
	}
	if order, err = c.receive(maxOrderBytes); err != nil && !errors.Is(err, errNotAvailable) {
		return false, nil
	}
	for range layers {
		if _, err := c.receive(0); err != nil {
			return false, order
		}
	}
	return true, order
}

// fetchMetadata downloads a layer's info dictionary and file index from the first holder whose copies match the signed
// hashes, and stores them.
func (s *Starter) fetchMetadata(ctx context.Context, l *layer, holders []peer.ID) (*pendingLayer, error) {
	var info, index []byte
	err := errNotAvailable
	for _, holder := range holders {
		info, index, err = s.fetchMetadataFrom(ctx, holder, l)
		if err == nil && (metainfo.InfohashOf(info).String() != l.signedInfohash || digest.FromBytes(index).String() != l.Index) {
			err = errIndexMismatch // the author may have signed a wrong index, so the peer is not blamed for that
			if metainfo.InfohashOf(info).String() != l.signedInfohash && l.Packed == "" {
				s.deps.Peers.Penalize(holder, reputation.BadPiece)
			}
		}
		if err == nil {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("getting the index of a layer: %w", err)
	}
	if _, err := layerindex.Parse(index, l.Size); err != nil {
		return nil, err
	}
	if l.Info, err = s.deps.Seeder.PutBytes(ctx, info); err != nil {
		return nil, err
	}
	if _, err := s.deps.Seeder.PutBytes(ctx, index); err != nil {
		return nil, err
	}
	return newPendingLayer(l, info)
}

func (s *Starter) fetchMetadataFrom(ctx context.Context, p peer.ID, l *layer) (info, index []byte, err error) {
	c, err := s.openStream(ctx, p)
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	c.idleTimeout = prepareTimeout / 2 // the peer may have to read the whole layer first
	if err := c.send(request{kind: opInfo, digest: l.blob()}, request{kind: opIndex, digest: l.blob()}); err != nil {
		return nil, nil, err
	}
	if info, err = c.receive(metainfo.MaxInfo); err != nil {
		return nil, nil, err
	}
	index, err = c.receive(layerindex.MaxSize)
	return info, index, err
}
