package early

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
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// holdersWithin is how long holders are looked for.
	holdersWithin = 3 * time.Second
	// maxHolders bounds those that are asked for the pieces of one layer.
	maxHolders = 4
)

// approach gets all that is needed to read missing layers piece by piece, and room for the whole image.
func (s *Starter) approach(ctx context.Context, p *plan, missing []*layer) (*start, error) {
	if err := s.mayRelyOn(p); err != nil {
		return nil, err
	}
	if s.IsPaused() {
		return nil, problem.ErrPaused
	}
	s.mu.Lock()
	st := s.starts[p.manifest]
	s.mu.Unlock()
	if st != nil {
		return st, nil // a pull before this one began it
	}
	var digests []digest.Digest
	for _, l := range missing {
		digests = append(digests, l.blob())
	}
	holders, order := s.findHolders(ctx, p.Release.Infohash, p.manifest, digests, s.cfg.Holders)
	if len(holders) < s.cfg.Holders {
		return nil, fmt.Errorf("%d of the %d nodes that an early start needs have it", len(holders), s.cfg.Holders)
	}
	st = newStart(missing[0], p.layers)
	st.order = order
	for _, l := range missing {
		c, err := s.describe(ctx, l, holders)
		if err != nil {
			return nil, err
		}
		c.holders = slices.Clone(holders)
		st.coming = append(st.coming, c)
	}
	var wants []blobs.Want
	for _, l := range p.layers {
		wants = append(wants, l.wants()...)
	}
	var err error
	if st.release, err = s.Blobs.Reserve(ctx, wants); err != nil {
		return nil, problem.SpaceError(err)
	}
	return st, nil
}

// findHolders looks for peers that give all of some layers, until it has enough or has asked everybody. It also asks
// them in which order a start reads.
func (s *Starter) findHolders(ctx context.Context, infohash string, manifest digest.Digest, layers []digest.Digest, enough int) (holders []peer.ID, order []byte) {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, holdersWithin)
	defer cancel()
	var mu sync.Mutex
	s.Peers.EachPeer(ctx, peers.InfohashKey(ih), func(p peer.ID) {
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
		if holders = append(holders, p); len(holders) == enough { // others that are as near come in the same time
			time.AfterFunc(min(time.Since(began)/2, holdersWithin/30), cancel)
		}
	}, func() bool { return true })
	return holders, order
}

func (s *Starter) probe(ctx context.Context, p peer.ID, manifest digest.Digest, layers []digest.Digest) (has bool, order []byte) {
	c, err := s.open(ctx, p)
	if err != nil {
		return false, nil
	}
	defer c.Close()
	asks := []question{{kind: askOrder, digest: manifest}}
	for _, d := range layers {
		asks = append(asks, question{kind: askHas, digest: d})
	}
	if c.ask(asks...) != nil {
		return false, nil
	}
	if order, err = c.answer(maxOrder); err != nil && !errors.Is(err, errLacks) {
		return false, nil
	}
	for range layers {
		if _, err := c.answer(0); err != nil {
			return false, order
		}
	}
	return true, order
}

// describe gets the info dict and the index of a layer from the first holder that has the right ones, and keeps them.
func (s *Starter) describe(ctx context.Context, l *layer, holders []peer.ID) (*coming, error) {
	var info, index []byte
	err := errLacks
	for _, holder := range holders {
		info, index, err = s.describeBy(ctx, holder, l)
		if err == nil && (metainfo.InfohashOf(info).String() != l.signed || digest.FromBytes(index).String() != l.Index) {
			err = errOtherIndex // the author may be the liar, so the holder is not blamed
			if metainfo.InfohashOf(info).String() != l.signed && l.Packed == "" {
				s.Peers.Blame(holder, reputation.BadPiece)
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
	if l.Info, err = s.Seeding.PutBytes(ctx, info); err != nil {
		return nil, err
	}
	if _, err := s.Seeding.PutBytes(ctx, index); err != nil {
		return nil, err
	}
	return newComing(l, info)
}

func (s *Starter) describeBy(ctx context.Context, p peer.ID, l *layer) (info, index []byte, err error) {
	c, err := s.open(ctx, p)
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	c.silence = prepareWithin / 2 // it may have to read all of the layer first
	if err := c.ask(question{kind: askInfo, digest: l.blob()}, question{kind: askIndex, digest: l.blob()}); err != nil {
		return nil, nil, err
	}
	if info, err = c.answer(metainfo.MaxInfo); err != nil {
		return nil, nil, err
	}
	index, err = c.answer(layerindex.MaxSize)
	return info, index, err
}
