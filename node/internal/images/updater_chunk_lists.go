package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/press"
)

// minChunkedLayerSize is from how many bytes on it is worth while to ask for the chunks of a layer.
const minChunkedLayerSize = 1 << 20

// errCompressed: the layer is compressed, or too short to be cut.
var errCompressed = errors.New("only layers that are not compressed have chunks")

// HandleChunks tells the chunks of a layer that an accepted release covers.
func (u *Updater) HandleChunks(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.BlobRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := image.CheckDigest(q.Digest); err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if !u.deps.Seeder.MayServeBlob(ctx, q.Digest) {
		return nil, errdefs.ErrNotFound
	}
	l, err := u.chunkList(ctx, q.Digest)
	if err != nil {
		u.log.Debug("the chunks of a layer are not told", "digest", q.Digest, "err", err)
		return nil, errdefs.ErrNotFound
	}
	return l.Encode(), nil
}

// chunkList has the chunks of a layer that is here, which it cuts where nobody did.
func (u *Updater) chunkList(ctx context.Context, d digest.Digest) (chunks.List, error) {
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
		return l, nil // somebody made it meanwhile
	}
	l, err := chunks.Cut(contextReader{ctx, f})
	if err != nil {
		u.requeueIfCanceled(ctx, d)
		return nil, fmt.Errorf("cutting layer %s: %w", d, err)
	}
	if err := u.lists.put(d, l.Encode()); err != nil {
		u.log.Debug("the chunks of a layer are not kept", "digest", d, "err", err)
	}
	u.addSketch(d, l.Sketch())
	return l, nil
}

// requeueIfCanceled has a layer cut later whose cutting ctx ended, unless that is of no use.
func (u *Updater) requeueIfCanceled(ctx context.Context, d digest.Digest) {
	if ctx.Err() != nil && !errors.Is(context.Cause(ctx), errNoCommonChunks) {
		u.enqueueChunking(d)
	}
}

// cachedList is a list from the disk.
func (u *Updater) cachedList(d digest.Digest, size int64) (chunks.List, bool) {
	b := u.lists.get(d)
	if b == nil {
		return nil, false
	}
	l, err := chunks.Decode(b, size)
	if err != nil { // a crash cut it short
		u.lists.drop(d)
		return nil, false
	}
	return l, true
}

// maxSketches bounds the layers that are compared by what was noted of them.
const maxSketches = 4096

func (u *Updater) addSketch(d digest.Digest, s chunks.Sketch) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.sketches) < maxSketches {
		u.sketches[d] = s
	}
}

// contextReader reads until ctx ends.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (u contextReader) Read(b []byte) (int, error) {
	if u.ctx.Err() != nil {
		return 0, context.Cause(u.ctx)
	}
	return u.r.Read(b)
}

func isCompressed(f *os.File) bool {
	var head [press.HeadSize]byte
	_, err := f.ReadAt(head[:], 0)
	return err != nil || press.IsCompressed(head[:]) // of what cannot be read nothing comes
}
