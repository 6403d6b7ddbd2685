package lazypull

import (
	"context"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// orderKey is the database key prefix of read orders. A read order lists the pieces that a container read at startup,
// as pairs of varints: the layer's index in the manifest, from 0, and the piece's index. It is unsigned, because a
// wrong one only changes the order in which verified pieces arrive.
const orderKey = "order/"

const (
	// maxOrderPieces and maxOrderBytes limit the length and encoded size of the list of pieces that a container read
	// at startup.
	maxOrderPieces = 2048
	maxOrderBytes  = maxOrderPieces * 6
	// startupWindow is how long after a pull a container's reads count as startup reads, which are recorded for
	// later pulls to prefetch.
	startupWindow = 30 * time.Second
	// maxPrefetchBytes limits the bytes prefetched because an earlier container of the image read them at startup.
	maxPrefetchBytes = 512 << 20
	// maxOrders limits the number of images whose containers' startup reads are stored.
	maxOrders = 1000
)

type pieceRef struct{ layer, piece int }

func encodeOrder(all []pieceRef) (b []byte) {
	for _, p := range all {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.layer)), uint64(p.piece))
	}
	return b
}

// decodeOrder parses the list of pieces that a container read at startup. It stops at the first invalid entry.
func decodeOrder(b []byte) (all []pieceRef) {
	for len(all) < maxOrderPieces {
		layer, n := binary.Uvarint(b)
		if n <= 0 {
			break
		}
		piece, m := binary.Uvarint(b[n:])
		if m <= 0 || layer > math.MaxUint16 || piece >= 1<<20 {
			break
		}
		all, b = append(all, pieceRef{int(layer), int(piece)}), b[n+m:]
	}
	return all
}

func (s *Starter) isFetchingRelease(manifest digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.active[manifest]
	return st != nil && st.upstream == ""
}

// orderOf returns the encoded list of pieces that a container of the image read at startup.
func (s *Starter) orderOf(manifest digest.Digest) (order []byte, err error) {
	err = s.deps.Store.View(func(tx kv.Txn) error {
		order, err = tx.Get(orderKey + manifest.String())
		return err
	})
	return order, err
}

// prefetch downloads first the pieces that an earlier container of this image read at startup.
func (s *Starter) prefetch(ctx context.Context, st *lazyFetch) {
	if own, err := s.orderOf(st.state.Manifest); err == nil {
		st.order = own
	}
	var wants []*wantedPiece
	left := int64(maxPrefetchBytes)
	for _, p := range decodeOrder(st.order) {
		i := slices.IndexFunc(st.pending, func(c *pendingLayer) bool {
			return p.layer < len(st.digests) && c.digest == st.digests[p.layer]
		})
		if i < 0 || left < 0 || st.pending[i].layout == nil || p.piece >= st.pending[i].layout.NumPieces() {
			continue
		}
		if w := s.downloader.enqueue(st.pending[i], p.piece, false); w != nil {
			wants, left = append(wants, w), left-w.layer.layout.PieceLength
		}
	}
	if len(wants) == 0 {
		return
	}
	defer s.deps.ReadPriority.BeginRead()()
	for _, w := range wants {
		if s.awaitPiece(ctx, w, responseTimeout) != nil {
			return
		}
	}
}

// recordReads adds pieces that containers read for the first time to each image's list of startup reads, which later
// pulls prefetch. The caller must hold mu.
func (s *Starter) recordReads(all []PieceRequest) {
	for manifest, st := range s.active {
		before, isRead := len(st.read), false
		isStarting := s.deps.Clock.Now().Sub(st.snapshot().Started) < startupWindow
		for _, r := range all {
			isRead = isRead || slices.ContainsFunc(st.pending, func(c *pendingLayer) bool {
				return c.digest.String() == r.Digest
			})
			p := pieceRef{slices.Index(st.digests, digest.Digest(r.Digest)), r.Piece}
			if isStarting && p.layer >= 0 && p.piece >= 0 && len(st.read) < maxOrderPieces && !slices.Contains(st.read, p) {
				st.read = append(st.read, p)
			}
		}
		if isRead {
			st.update(func(f *Fetch) { f.Read = true })
		}
		if len(st.read) > before {
			s.saveOrder(manifest, encodeOrder(st.read))
		}
	}
}

func (s *Starter) saveOrder(manifest digest.Digest, order []byte) {
	err := s.deps.Store.Update(func(tx kv.Txn) error {
		if others := slices.Collect(kv.Keys(tx, orderKey, "")); len(others) >= maxOrders {
			if err := tx.Delete(orderKey + others[rand.N(len(others))]); err != nil {
				return err
			}
		}
		return tx.Set(orderKey+manifest.String(), order)
	})
	if err != nil {
		s.log.Debug("cannot save a container's read order", "err", err)
	}
}
