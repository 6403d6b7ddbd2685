package healing

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// A blobRefill takes from a backup the blobs that today's records name.
//
// A log or a rule can name an image whose own record is gone. The backup's record then proves that this node had
// verified the image. A torrent map alone would not: its author can list any digest.
type blobRefill struct {
	images   []store.Held             // of the backup
	subsets  map[string][]byte        // the backup's records of partially stored images, by infohash
	wanted   map[digest.Digest]string // to the name of an image; nil before the first blob
	skipped  []digest.Digest
	returned map[digest.Digest]string
}

// noteRecord remembers a record of the backup, if it is that of an image.
func (b *blobRefill) noteRecord(key string, value []byte) {
	var r struct{ Held store.Held }
	switch {
	case strings.HasPrefix(key, recordkind.LocalImage):
		_ = json.Unmarshal(value, &r.Held) // checked below
	case strings.HasPrefix(key, recordkind.PlatformSubset):
		_ = json.Unmarshal(value, &r)
		b.subsets[r.Held.Infohash] = value
	default:
		return
	}
	if r.Held.Map.Validate() == nil && r.Held.Root.Digest.Validate() == nil {
		b.images = append(b.images, r.Held)
	}
}

// wantedImages returns today's images, and those of the backup that today's logs and rules keep.
func (b *blobRefill) wantedImages(ctx context.Context, deps RefillDeps) ([]store.Held, error) {
	kept, err := deps.Retention.Protected(ctx, b.images)
	if err != nil {
		return nil, err
	}
	held, err := deps.Store.AllHeld()
	return append(held, slices.DeleteFunc(kept, func(h store.Held) bool { return deps.IsRemoved(h.Infohash) })...), err
}

func (b *blobRefill) wantedBlobs(ctx context.Context, deps RefillDeps) (map[digest.Digest]string, error) {
	wanted, err := deps.KeptBlobs(ctx)
	if err != nil {
		return nil, err
	}
	images, err := b.wantedImages(ctx, deps)
	for _, h := range images {
		name := deps.Retention.NameOf(ctx, h)
		for _, d := range deps.Retention.BlobsOf(h) {
			wanted[d] = name
		}
	}
	return wanted, err
}

// offer stores a blob of the backup, if it is wanted and has no intact copy.
func (b *blobRefill) offer(ctx context.Context, deps RefillDeps, d digest.Digest, size int64, r io.Reader) (err error) {
	if b.wanted == nil {
		if b.wanted, err = b.wantedBlobs(ctx, deps); err != nil {
			return err
		}
	}
	name, isWanted := b.wanted[d]
	if !isWanted {
		b.skipped = append(b.skipped, d)
		return nil
	}
	if err := deps.Blobs.Check(ctx, d); err == nil {
		return nil
	}
	if err := deps.Blobs.Put(ctx, d, size, r); err != nil {
		return err
	}
	b.returned[d] = name
	return deps.Blobs.DropPartial(d) // the damaged copy
}

// register records the wanted images that are complete again, also after an interrupted restore.
func (b *blobRefill) register(ctx context.Context, deps RefillDeps) error {
	if b.wanted == nil {
		return nil
	}
	images, err := b.wantedImages(ctx, deps)
	for _, h := range images {
		m, unreadable := deps.ReadMap(h.Map)
		switch subset := b.subsets[h.Infohash]; {
		case unreadable != nil:
		case subset == nil:
			err = errors.Join(err, deps.Images.Readopt(ctx, h.Map, m))
		default: // the node checks this record when it opens
			err = errors.Join(err, setIfMissing(deps.Store.Storage(), "part/"+h.Infohash, subset))
		}
	}
	return err
}

func setIfMissing(bucket kv.Bucket, key string, value []byte) error {
	return bucket.Update(func(tx kv.Txn) error {
		if _, err := tx.Get(key); !errors.Is(err, kv.ErrNotFound) {
			return err
		}
		return tx.Set(key, value)
	})
}

// HasMore reports whether the backup has blobs that only the returned records and manifests name. Call it once the node
// has been opened again.
func (r Refill) HasMore(ctx context.Context, deps RefillDeps) (bool, error) {
	if len(r.blobs.skipped) == 0 {
		return false, nil
	}
	wanted, err := r.blobs.wantedBlobs(ctx, deps)
	return slices.ContainsFunc(r.blobs.skipped, func(d digest.Digest) bool {
		return wanted[d] != "" && deps.Blobs.Verify(ctx, d) != nil
	}), err
}
