package lazypull

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// orderKey is the database key prefix of read orders. A read order is a list of pairs of varints: a read's position among
// those of all layers, and its piece. It is unsigned, because a wrong one only changes which verified pieces come first.
const orderKey = "order/"

const (
	// maxOrderPieces and maxOrderBytes limit the length and encoded size of a read order.
	maxOrderPieces = 2048
	maxOrderBytes  = maxOrderPieces * 6
	// startupWindow is how long after a pull a container's reads become part of the read orders.
	startupWindow = 30 * time.Second
	// maxPrefetchBytes limits what the read orders of an image cause to be fetched.
	maxPrefetchBytes = 512 << 20
	// maxOrders limits the stored read orders.
	maxOrders = 4000
)

type orderedRead struct{ position, piece int }

func encodeOrder(all []orderedRead) (b []byte) {
	for _, r := range all {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.position)), uint64(r.piece))
	}
	return b
}

// decodeOrder parses a read order. It stops at the first invalid entry.
func decodeOrder(b []byte) (all []orderedRead) {
	for len(all) < maxOrderPieces {
		position, n := binary.Uvarint(b)
		if n <= 0 {
			break
		}
		piece, m := binary.Uvarint(b[n:])
		if m <= 0 || position > math.MaxUint16 || piece >= 1<<20 {
			break
		}
		all, b = append(all, orderedRead{int(position), int(piece)}), b[n+m:]
	}
	return all
}

// isFetchingRelease reports whether blob is a pending layer of a released image.
func (s *Starter) isFetchingRelease(blob digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.pendingBlob(blob)
	return c != nil && c.infohash != ""
}

// orderOf returns the read order of the layer with a blob.
func (s *Starter) orderOf(blob digest.Digest) (order []byte, err error) {
	s.mu.Lock()
	if c := s.pendingBlob(blob); c != nil {
		order = c.order()
	}
	s.mu.Unlock()
	if order != nil {
		return order, nil
	}
	err = s.deps.Store.View(func(tx kv.Txn) error {
		order, err = tx.Get(orderKey + blob.String())
		return err
	})
	return order, err
}

// order returns the read order of the latest start that read c. The caller holds the Starter's mu.
func (c *pendingLayer) order() []byte {
	if len(c.reads) == 0 {
		return encodeOrder(c.earlierReads)
	}
	return encodeOrder(c.reads)
}

// prefetch downloads the pieces of layers that earlier containers read at startup, in their order.
func (s *Starter) prefetch(ctx context.Context, layers []*pendingLayer) {
	type layerRead struct {
		orderedRead
		layer *pendingLayer
	}
	var all []layerRead
	for _, c := range layers {
		if c.points == nil {
			s.downloader.connectHolders(c) // so that the first read need not wait for that
		} else if c.isResumed {
			s.refreshHolders(c)
		}
		for _, r := range c.earlierReads {
			if c.isPiece(r.piece) {
				all = append(all, layerRead{r, c})
			}
		}
	}
	if len(all) == 0 {
		return
	}
	slices.SortStableFunc(all, func(a, b layerRead) int { return cmp.Compare(a.position, b.position) })
	defer s.deps.ReadPriority.BeginRead()()
	var wants []*wantedPiece
	for left := int64(maxPrefetchBytes); left > 0 && len(all) > 0; all = all[1:] {
		if w := s.downloader.enqueue(all[0].layer, all[0].piece); w != nil {
			wants, left = append(wants, w), left-w.layer.layout.PieceLength
		}
	}
	for _, w := range wants {
		if s.awaitPiece(ctx, w, responseTimeout) != nil {
			return
		}
	}
}

// recordReads adds pieces that containers read for the first time to the read orders. The caller holds mu.
func (s *Starter) recordReads(all []api.PieceRequest) {
	for _, st := range s.active {
		isStarting := s.deps.Clock.Now().Sub(st.snapshot().Started) < startupWindow
		for _, r := range all {
			i := slices.IndexFunc(st.pending, func(c *pendingLayer) bool { return c.Digest == r.Digest })
			if i < 0 {
				continue
			}
			st.update(func(f *Fetch) { f.Read = true })
			c, isSame := st.pending[i], func(old orderedRead) bool { return old.piece == r.Piece }
			if isStarting && c.isPiece(r.Piece) && st.reads < maxOrderPieces && !slices.ContainsFunc(c.reads, isSame) {
				c.reads = append(c.reads[:min(len(c.reads), maxOrderPieces-1)], orderedRead{st.reads, r.Piece})
				st.reads++
				s.deps.ReadPriority.BeginRead()() // it may have been fetched ahead, but the container is still starting
			}
		}
	}
}

// saveOrders stores the read orders of layers. The caller holds mu.
func (s *Starter) saveOrders(layers ...*pendingLayer) {
	err := s.deps.Store.Update(func(tx kv.Txn) (err error) {
		others := slices.Collect(kv.Keys(tx, orderKey, ""))
		for _, c := range layers {
			order := c.order()
			if order != nil && len(others) >= maxOrders {
				err = errors.Join(err, tx.Delete(orderKey+others[rand.N(len(others))]))
			}
			if order != nil {
				err = errors.Join(err, tx.Set(orderKey+blobOf(c.Mount).String(), order))
			}
		}
		return err
	})
	if err != nil {
		s.log.Debug("cannot save a container's read order", "err", err)
	}
}
