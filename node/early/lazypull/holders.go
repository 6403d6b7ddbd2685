package lazypull

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// holdersTimeout limits the search for peers that have an image's layers.
	holdersTimeout = 3 * time.Second
	// maxHolders limits the peers from which the pieces of one layer are requested.
	maxHolders = 4
)

// A layerSource says how to read a layer while it downloads.
type layerSource struct {
	holders []peer.ID
	order   []byte // a peer's read order
}

// sources has the layerSource for each layer ID.
type sources map[string]layerSource

// prepareFetch downloads the metadata needed to read the missing layers piece by piece, and reserves disk space for
// them. It finds the sources of a released image itself.
func (s *Starter) prepareFetch(ctx context.Context, p *mountPlan, missing []*layer, src sources) (*lazyFetch, error) {
	if !p.isUpstream() {
		if err := s.checkAuthorSuffices(p); err != nil {
			return nil, err
		}
	}
	if s.deps.Pause.Active() {
		return nil, api.ErrPaused
	}
	s.mu.Lock()
	st := s.active[p.manifest]
	s.mu.Unlock()
	if st != nil {
		return st, nil // an earlier pull started the fetch
	}
	reserved := missing
	if !p.isUpstream() {
		holders, orders := s.findHolders(ctx, p.Release.Infohash, blobsOf(missing), s.cfg.Holders)
		if len(holders) < s.cfg.Holders {
			return nil, fmt.Errorf("%d of the %d nodes that an early start needs have it", len(holders), s.cfg.Holders)
		}
		src = sources{}
		for i, l := range missing {
			src[l.ID] = layerSource{holders, orders[i]}
		}
		reserved = p.layers // a release is fetched as a whole
	}
	for _, l := range missing {
		s.choosePiecesFile(l)
	}
	st = newLazyFetch(missing[0], reserved)
	var err error
	if st.pending, err = s.fetchMetadata(ctx, p.lease, missing, src); err != nil {
		return nil, err
	}
	var snapshots int64
	if p.request.Disk == s.deps.Blobs.Usage().Disk {
		snapshots = snapshotBytes(missing...)
	}
	written := s.deps.Blobs.Expect(snapshots)
	if err := s.reserve(ctx, st, reserved); err != nil {
		written()
		return nil, api.SpaceError(err)
	}
	unreserve := st.release
	st.release = func() {
		unreserve()
		written()
	}
	return st, nil
}

// findHolders returns peers that have all the given layers of an image. It stops once their number reaches enough, or
// it has asked all peers. orders has the longest read order that any peer sent for each layer.
func (s *Starter) findHolders(
	ctx context.Context, infohash string, layers []digest.Digest, enough int,
) (holders []peer.ID, orders [][]byte) {
	orders = make([][]byte, len(layers))
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return nil, orders
	}
	ctx, cancel := context.WithTimeout(ctx, holdersTimeout)
	defer cancel()
	var mu sync.Mutex
	s.deps.Peers.EachPeer(ctx, peers.InfohashKey(ih), func(p peer.ID) {
		began := time.Now()
		has, said := s.probe(ctx, p, layers)
		mu.Lock()
		defer mu.Unlock()
		for i, order := range said {
			if len(order) > len(orders[i]) {
				orders[i] = order
			}
		}
		if !has || len(holders) == max(maxHolders, enough) {
			return
		}
		if holders = append(holders, p); len(holders) == enough { // wait briefly for peers with similar latency
			time.AfterFunc(min(time.Since(began)/2, holdersTimeout/30), cancel)
		}
	}, func() bool { return true })
	return holders, orders
}

// probe reports whether p serves all the layers, and returns its read orders.
func (s *Starter) probe(ctx context.Context, p peer.ID, layers []digest.Digest) (has bool, orders [][]byte) {
	c, err := s.openStream(ctx, p)
	if err != nil {
		return false, nil
	}
	defer c.Close()
	var asks []request
	for _, kind := range []byte{opOrder, opHas} {
		for _, d := range layers {
			asks = append(asks, request{kind: kind, digest: d})
		}
	}
	if c.send(asks...) != nil {
		return false, nil
	}
	orders = make([][]byte, len(layers))
	for i := range layers {
		if orders[i], err = c.receive(maxOrderBytes); err != nil && !errors.Is(err, errNotAvailable) {
			return false, nil
		}
	}
	for range layers {
		if _, err := c.receive(0); err != nil {
			return false, orders
		}
	}
	return true, orders
}
