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
	"golang.org/x/sync/errgroup"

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
	// maxMetadataStreams limits the layers of an image whose indexes are downloaded at once.
	maxMetadataStreams = 3
)

// sources are the peers from which an image is read while it downloads.
type sources struct {
	holders []peer.ID
	order   []byte // a peer's record of the pieces that a container reads at startup
}

// prepareFetch downloads the metadata needed to read the missing layers piece by piece, and reserves disk space for
// them. It finds the sources of a released image itself.
func (s *Starter) prepareFetch(ctx context.Context, p *mountPlan, missing []*layer, src sources) (*lazyFetch, error) {
	if !p.isUpstream() {
		if err := s.checkAuthorSuffices(p); err != nil {
			return nil, err
		}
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
	reserved := missing
	if !p.isUpstream() {
		src.holders, src.order = s.findHolders(ctx, p.Release.Infohash, p.manifest, blobsOf(missing), s.cfg.Holders)
		if len(src.holders) < s.cfg.Holders {
			return nil, fmt.Errorf("%d of the %d nodes that an early start needs have it", len(src.holders), s.cfg.Holders)
		}
		reserved = p.layers // a release is fetched as a whole
	}
	st = newLazyFetch(missing[0], reserved)
	st.order, st.pending = src.order, make([]*pendingLayer, len(missing))
	for _, l := range p.layers {
		st.digests = append(st.digests, l.diffID)
	}
	var g errgroup.Group
	g.SetLimit(maxMetadataStreams)
	for i, l := range missing {
		g.Go(func() (err error) {
			if st.pending[i], err = s.fetchMetadata(ctx, p.lease, l, src.holders); err == nil {
				st.pending[i].holders = slices.Clone(src.holders)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var wants []blobs.Want
	for _, l := range reserved {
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
func (s *Starter) fetchMetadata(
	ctx context.Context, lease *blobs.Lease, l *layer, holders []peer.ID,
) (*pendingLayer, error) {
	var info, index []byte
	err := errNotAvailable
	for _, holder := range holders {
		info, index, err = s.fetchMetadataFrom(ctx, holder, l)
		if err == nil && (metainfo.InfohashOf(info).String() != l.Pieces || digest.FromBytes(index).String() != l.Index) {
			err = errIndexMismatch // the author may have signed a wrong index, so the peer is not blamed for that
			if metainfo.InfohashOf(info).String() != l.Pieces && l.Packed == "" {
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
	lease.Add(digest.FromBytes(info))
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
