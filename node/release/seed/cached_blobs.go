package seed

import (
	"bytes"
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// PutCached is [blobs.Store.Put] for a blob that nobody has asked the node to keep.
func PutCached(ctx context.Context, store *blobs.Store, d digest.Digest, size int64, r io.Reader) error {
	release, err := store.ReserveCached(ctx, blobs.Want{Digest: d, Size: size})
	if err != nil {
		return err
	}
	defer release()
	return store.Put(ctx, d, size, r)
}

// CacheBytes is [Content.PutBytes] for such a blob.
func (c *Content) CacheBytes(ctx context.Context, b []byte) (digest.Digest, error) {
	d := digest.FromBytes(b)
	return d, api.SpaceError(PutCached(ctx, c.deps.Blobs, d, int64(len(b)), bytes.NewReader(b)))
}
