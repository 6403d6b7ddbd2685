package metainfo

import (
	"context"
	"crypto/sha1"
	"fmt"
	"io"
	"runtime"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/p2p/lanes"
)

// pieceStep is the number of bytes read from each piece per round of parallel hashing. A round fits in the CPU cache.
const pieceStep = 128 << 10

var pieceBuffers = sync.Pool{New: func() any { b := make([]byte, lanes.Width*pieceStep); return &b }}

// A pieceHasher computes the SHA-1 piece hashes of a torrent's content.
type pieceHasher struct {
	r              io.ReaderAt
	size, pieceLen int64
}

// sums hashes, on all cores, the pieces for which known is false. It calls done serially with each run of consecutive
// hashes.
func (c pieceHasher) sums(ctx context.Context, known func(piece int) bool, done func(first int, sums []byte)) error {
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(max(1, runtime.GOMAXPROCS(0)))
	var mu sync.Mutex
	for i, all := 0, int(numPieces(c.size)); i < all && gctx.Err() == nil; {
		if known(i) {
			i++
			continue
		}
		first := i
		for i < all && !known(i) && i-first < lanes.Width {
			i++
		}
		n := i - first
		g.Go(func() error {
			sums, err := c.sum(gctx, first, n)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			done(first, sums)
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// sum returns the concatenated SHA-1 hashes of n pieces starting at index first.
func (c pieceHasher) sum(ctx context.Context, first, n int) (sums []byte, err error) {
	buf := pieceBuffers.Get().(*[]byte)
	defer pieceBuffers.Put(buf)
	all := make([]lanes.Lane, n)
	for i := range all {
		all[i].State = lanes.StateOf(sha1.New())
	}
	var tail []byte // the last piece's final partial block
	for at := int64(0); at < c.pieceLen; at += pieceStep {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for i := range all {
			off := int64(first+i)*c.pieceLen + at
			b := (*buf)[i*pieceStep:][:max(0, min(pieceStep, c.size-off))]
			if m, err := c.r.ReadAt(b, off); m < len(b) {
				return nil, fmt.Errorf("reading at byte %d of %d: %w", off+int64(m), c.size, eofIsUnexpected(err))
			}
			whole := len(b) / sha1.BlockSize * sha1.BlockSize
			all[i].Data = b[:whole]
			tail = append(tail, b[whole:]...)
		}
		live := all
		if len(all[n-1].Data) == 0 {
			live = all[:n-1]
		}
		lanes.SHA1(live)
	}
	for i, l := range all {
		h := sha1.New()
		length := min(c.pieceLen, c.size-int64(first+i)*c.pieceLen)
		lanes.Resume(h, l.State, length/sha1.BlockSize*sha1.BlockSize)
		if i == n-1 {
			h.Write(tail)
		}
		sums = h.Sum(sums)
	}
	return sums, nil
}
