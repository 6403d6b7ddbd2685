package seed

import (
	"bytes"
	"context"
	"errors"
	"math"
	"os"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// maxOverflowBytes is as much as the documents of one image may have.
	maxOverflowBytes = image.MaxDocuments
	// overflowEntryBytes is counted for each blob on top of its size, which also bounds their number.
	overflowEntryBytes = 1 << 10
)

// An overflow keeps small blobs in memory that did not fit into the store, so that pulls work on a full node. It drops
// the least recently used. These blobs have origins and pass gates like stored ones.
type overflow struct {
	mu    sync.Mutex
	blobs *simplelru.LRU[digest.Digest, []byte]
	free  int // bytes
}

func newOverflow(size int) *overflow {
	o := &overflow{free: size}
	dropped := func(_ digest.Digest, b []byte) { o.free += len(b) + overflowEntryBytes }
	o.blobs, _ = simplelru.NewLRU(math.MaxInt, dropped) // the size is positive
	return o
}

func (o *overflow) add(d digest.Digest, b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.blobs.Get(d); ok {
		return
	}
	o.blobs.Add(d, bytes.Clone(b))
	for o.free -= len(b) + overflowEntryBytes; o.free < 0; {
		o.blobs.RemoveOldest()
	}
}

func (o *overflow) get(d digest.Digest) ([]byte, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.blobs.Get(d)
}

func (o *overflow) has(d digest.Digest) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.blobs.Contains(d)
}

func (o *overflow) remove(d digest.Digest) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.blobs.Remove(d)
}

// PutDocument caches b as the small blob d. If the error satisfies [api.IsFull], b is in the overflow instead.
func (c *Content) PutDocument(ctx context.Context, d digest.Digest, b []byte) error {
	return c.afterPut(d, b, PutCached(ctx, c.deps.Blobs, d, int64(len(b)), bytes.NewReader(b)))
}

// CacheDocument is [Content.PutDocument], but does not wait for the disk. Record d's origin first.
func (c *Content) CacheDocument(ctx context.Context, d digest.Digest, b []byte) error {
	return c.afterPut(d, b, c.deps.Blobs.PutUnsynced(ctx, d, b))
}

// afterPut updates the overflow with err, the result of storing b as d.
func (c *Content) afterPut(d digest.Digest, b []byte, err error) error {
	switch {
	case err == nil:
		c.overflow.remove(d)
	case api.IsFull(err) && d.Algorithm().FromBytes(b) != d:
		return blobs.ErrDigestMismatch
	case api.IsFull(err):
		c.overflow.add(d, b)
	}
	return api.SpaceError(err)
}

// FlushDocument moves d into the store, if it is in the overflow.
func (c *Content) FlushDocument(ctx context.Context, d digest.Digest) error {
	if b, ok := c.overflow.get(d); ok {
		if err := c.deps.Blobs.Sync(); err != nil { // its origin first
			return api.SpaceError(err)
		}
		return c.afterPut(d, b, c.deps.Blobs.Put(ctx, d, int64(len(b)), bytes.NewReader(b)))
	}
	return nil
}

// InOverflow reports whether d is in the overflow. It does not mark d as used.
func (c *Content) InOverflow(d digest.Digest) bool { return c.overflow.has(d) }

// HasDocument reports whether d is in the store or the overflow with the expected size, and marks it as used.
func (c *Content) HasDocument(d image.Descriptor) bool {
	if b, ok := c.overflow.get(d.Digest); ok {
		return int64(len(b)) == d.Size
	}
	size, err := c.deps.Blobs.Use(d.Digest)
	return err == nil && size == d.Size
}

// OpenDocument is [access.Gate.Open] for a blob that may be in the overflow.
func (c *Content) OpenDocument(
	ctx context.Context, gate *access.Gate, who access.Requester, repository string, d digest.Digest,
) (transfers.Content, error) {
	return c.overflow.open(func(d digest.Digest) (*os.File, error) { return gate.Open(ctx, who, repository, d) }, d)
}

// open opens d with stored. It uses the overflow only if stored allows the read, but finds no file.
func (o *overflow) open(stored opener, d digest.Digest) (transfers.Content, error) {
	b, ok := o.get(d) // first, because d may be moving into the store
	f, err := stored(d)
	switch {
	case err == nil:
		return contentOf(f)
	case ok && errors.Is(err, api.ErrNoBlob) && !errors.Is(err, access.ErrWithheld):
		return memoryContent{bytes.NewReader(b)}, nil
	}
	return nil, err
}

type memoryContent struct{ *bytes.Reader }

func (memoryContent) Close() error { return nil }
