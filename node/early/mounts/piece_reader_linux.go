package mounts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/singleflight"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// maxCacheBytes limits the in-memory cache of verified pieces. The kernel reads each piece in many small requests.
	maxCacheBytes = 48 << 20
	// shortReadTimeout is how long a read of a mounted layer waits for the node once an earlier read has timed out.
	// The normal timeout applies again when the node responds.
	shortReadTimeout = 2 * time.Second
	// maxFirstReads limits the queue that records the first read of each torrent piece. The queue is emptied with each
	// report to the node.
	maxFirstReads = 4096
)

// readState is the state shared by all layers that are served through FUSE.
type readState struct {
	ctx         context.Context
	node        Node
	dir         string // the service's state directory
	timeout     time.Duration
	unreachable atomic.Bool // a read has timed out waiting for the node

	mu         sync.Mutex
	cached     []cachedPiece // verified torrent pieces held in memory, oldest first
	firstReads []api.PieceRequest
}

type cachedPiece struct {
	owner *pieceReader
	piece int
	data  []byte
}

// pieceReader reads a layer that is still downloading. It verifies each piece in memory before returning any of it, so
// other writers to the node's partial file cannot inject data.
type pieceReader struct {
	*readState
	layer     atomic.Pointer[layer] // snapshot of the state of the layer being read
	layout    *metainfo.Layout
	withdrawn atomic.Bool
	loading   singleflight.Group
	touched   []atomic.Bool
}

func (r *readState) newReader(l *layer, info []byte) (*pieceReader, error) {
	if err := metainfo.CheckLayerInfo(info, l.Digest[len("sha256:"):], l.Size); err != nil {
		return nil, err
	}
	layout, err := metainfo.Parse(info)
	if err != nil {
		return nil, err
	}
	p := &pieceReader{readState: r, layout: layout, touched: make([]atomic.Bool, layout.NumPieces())}
	p.layer.Store(new(*l))
	return p, nil
}

// readAt reads the layer's tar at off, fetching all pieces that the range covers concurrently.
func (p *pieceReader) readAt(into []byte, off int64) (int, error) {
	into = into[:max(0, min(int64(len(into)), p.layout.Size-off))]
	var g errgroup.Group
	for rest := into; len(rest) > 0; {
		piece, from := int(off/p.layout.PieceLength), off%p.layout.PieceLength
		part := rest[:min(int64(len(rest)), p.layout.PieceLength-from)]
		rest, off = rest[len(part):], off+int64(len(part))
		p.touch(piece)
		g.Go(func() error {
			b, err, _ := p.loading.Do(strconv.Itoa(piece), func() (any, error) { return p.get(piece) })
			if err == nil {
				copy(part, b.([]byte)[from:])
			}
			return err
		})
	}
	err := g.Wait()
	if p.withdrawn.Load() {
		return 0, errWithdrawn
	}
	return len(into), err
}

var errWithdrawn = errors.New("the layer is withdrawn")

func (p *pieceReader) get(piece int) ([]byte, error) {
	if b := p.cacheGet(piece); b != nil {
		return b, nil
	}
	began := time.Now()
	for asked := 0; ; asked++ {
		if b := p.load(piece); b != nil {
			p.cachePut(piece, b)
			return b, nil
		}
		if p.withdrawn.Load() {
			return nil, errWithdrawn
		}
		if asked > 0 {
			if timeout := p.timeout; time.Since(began) > timeout || (p.unreachable.Load() && time.Since(began) > min(timeout, shortReadTimeout)) {
				p.unreachable.Store(true)
				return nil, fmt.Errorf("the node did not deliver piece %d of %s", piece, p.layer.Load().Digest)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if err := p.request(piece); errors.Is(err, api.ErrDownloading) {
			began = time.Now()
		} else if err != nil {
			return nil, err
		}
	}
}

// request asks the node to download a piece and waits for it. An unreachable node is not an error, because it may be
// restarting and the caller retries.
func (p *pieceReader) request(piece int) error {
	ctx, cancel := context.WithTimeout(p.ctx, 2*p.timeout) // leaves time for the node's own timeout on peers
	defer cancel()
	err := p.node.ReadPiece(ctx, api.PieceRequest{Digest: p.layer.Load().Digest, Piece: piece})
	if err == nil {
		p.unreachable.Store(false)
	}
	if errors.Is(err, api.ErrTimeout) || errors.Is(err, api.ErrDownloading) || p.ctx.Err() != nil {
		return errors.Join(err, p.ctx.Err())
	}
	return nil
}

// load reads a piece and verifies it. It returns nil if the piece is missing or corrupt. Once the blob is downloaded,
// the service's own tar may be the only file that has it.
func (p *pieceReader) load(piece int) []byte {
	l := p.layer.Load()
	if b := p.loadFrom(piece, l.open, l.Partial, l.File); b != nil {
		return b
	}
	own := tarPath(p.dir, l.ID)
	return p.loadFrom(piece, os.Open, own+partialSuffix, own)
}

func (p *pieceReader) loadFrom(piece int, open func(string) (*os.File, error), paths ...string) []byte {
	off, n := p.layout.Extent(piece)
	b := make([]byte, n)
	for _, path := range paths {
		f, err := open(path)
		if err != nil {
			continue
		}
		_, err = f.ReadAt(b, off)
		_ = f.Close() // it was only read
		if err == nil {
			_, err = p.layout.Verify(piece, bytes.NewReader(b))
		}
		if err == nil {
			return b
		}
	}
	return nil
}

func (p *pieceReader) cacheGet(piece int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.cached, func(k cachedPiece) bool { return k.owner == p && k.piece == piece }); i >= 0 {
		return p.cached[i].data
	}
	return nil
}

func (p *pieceReader) cachePut(piece int, b []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cached = append(p.cached, cachedPiece{p, piece, b})
	for size, i := 0, len(p.cached)-1; i >= 0; i-- {
		if size += len(p.cached[i].data); size > maxCacheBytes {
			p.cached = slices.Delete(p.cached, 0, i+1)
			return
		}
	}
}

// release evicts this layer's pieces from the cache, once the layer is complete or unmounted.
func (p *pieceReader) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cached = slices.DeleteFunc(p.cached, func(k cachedPiece) bool { return k.owner == p })
}

// touch records the first read of a piece, for the next report to the node.
func (p *pieceReader) touch(piece int) {
	if p.touched[piece].Swap(true) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.firstReads) < maxFirstReads {
		p.firstReads = append(p.firstReads, api.PieceRequest{Digest: p.layer.Load().Digest, Piece: piece})
	}
}

// drainFirstReads returns the pieces that were read for the first time since the previous call.
func (r *readState) drainFirstReads() []api.PieceRequest {
	r.mu.Lock()
	defer r.mu.Unlock()
	first := r.firstReads
	r.firstReads = nil
	return first
}
