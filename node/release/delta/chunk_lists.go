package delta

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/press"
)

// minChunkedLayerSize is the smallest layer, in bytes, for which it pays to download only the chunks that no local
// layer has.
const minChunkedLayerSize = 1 << 20

// errCompressed means that a layer has no chunk list, because it is compressed or too small.
var errCompressed = errors.New("only layers that are not compressed have chunks")

// HandleChunks serves a layer's chunk list to a peer, if the layer belongs to a valid release.
func (u *Updater) HandleChunks(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.BlobRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := image.CheckDigest(q.Digest); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if !u.isServed(ctx, q.Digest) {
		return nil, api.ErrNotFound
	}
	l, err := u.ChunkList(ctx, q.Digest)
	if err != nil {
		u.log.Debug("cannot serve the chunk list of a layer", "digest", q.Digest, "err", err)
		return nil, api.ErrNotFound
	}
	return l.Encode(), nil
}

// ChunkList returns the chunk list of a local layer, computing it if it is not cached.
func (u *Updater) ChunkList(ctx context.Context, d digest.Digest) (chunks.List, error) {
	size, err := u.deps.Blobs.Stat(d)
	if err != nil {
		return nil, err
	}
	if l, ok := u.cachedList(d, size); ok {
		return l, nil
	}
	f, err := u.deps.Blobs.Open(d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if size < minChunkedLayerSize || isCompressed(f) {
		return nil, errCompressed
	}
	select {
	case u.chunkSlot <- struct{}{}:
		defer func() { <-u.chunkSlot }()
	case <-ctx.Done():
		u.requeueIfCanceled(ctx, d)
		return nil, context.Cause(ctx)
	}
	if l, ok := u.cachedList(d, size); ok {
		return l, nil // another goroutine computed it meanwhile
	}
	l, err := chunks.Cut(transfers.ContextReader(ctx, f))
	if err != nil {
		u.requeueIfCanceled(ctx, d)
		return nil, fmt.Errorf("chunking layer %s: %w", d, err)
	}
	if err := u.lists.put(d, l.Encode()); err != nil {
		u.log.Debug("cannot cache the chunk list of a layer", "digest", d, "err", err)
	}
	u.addSketch(d, l.Sketch())
	return l, nil
}

// requeueIfCanceled queues layer d to have its chunk list computed in the background if ctx was canceled. It does not
// if the cause is errNoCommonChunks, which means that d is useless for the current download.
func (u *Updater) requeueIfCanceled(ctx context.Context, d digest.Digest) {
	if ctx.Err() != nil && !errors.Is(context.Cause(ctx), errNoCommonChunks) {
		u.EnqueueChunking(d)
	}
}

// cachedList returns the chunk list of layer d, which has size bytes, and whether the disk cache has a valid one.
func (u *Updater) cachedList(d digest.Digest, size int64) (chunks.List, bool) {
	b := u.lists.get(d)
	if b == nil {
		return nil, false
	}
	l, err := chunks.Decode(b, size)
	if err != nil { // truncated by a crash
		u.lists.drop(d)
		return nil, false
	}
	return l, true
}

// maxSketches limits for how many layers a sample of chunk hashes is kept in memory. The samples are used to find
// similar layers.
const maxSketches = 4096

func (u *Updater) addSketch(d digest.Digest, s chunks.Sketch) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.sketches) < maxSketches {
		u.sketches[d] = s
	}
}

func isCompressed(f *os.File) bool {
	var head [press.HeadSize]byte
	_, err := f.ReadAt(head[:], 0)
	return err != nil || press.IsCompressed(head[:]) // skip an unreadable layer too
}
