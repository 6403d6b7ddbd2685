package delta

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/release/seed"
)

// Cost returns how many bytes someone who has the previous release must download to update to img. The previous
// release is the repository's last one stored before the given time, preferably with the same tag. Cost returns 0 if
// there is none or ctx ends. It caches the chunk lists that it computes, to serve them to peers.
func (u *Updater) Cost(
	ctx context.Context, author ledger.AuthorID, repo, tag string, img *image.Image, before time.Time,
) (n int64) {
	last := u.previousImage(ctx, author, repo, tag, img.Root.Digest, before)
	if last == nil {
		return 0
	}
	here := map[digest.Digest]bool{}
	for _, b := range img.Blobs {
		here[b.Digest] = true
	}
	had := map[digest.Digest]bool{}
	var old []chunks.List
	for _, b := range last.Map.Blobs {
		if had[b.Digest] = true; here[b.Digest] {
			continue
		}
		if l, err := u.ChunkList(ctx, b.Digest); err == nil {
			old = append(old, l)
		}
	}
	for _, b := range img.Blobs {
		if had[b.Digest] {
			continue
		}
		l, err := u.ChunkList(ctx, b.Digest)
		if err != nil { // no delta: the whole blob is downloaded
			n += b.Size
			continue
		}
		wanted := chunks.NewWanted(l)
		for _, l := range old {
			wanted.Find(l)
		}
		n += wanted.Left()
	}
	if ctx.Err() != nil {
		return 0
	}
	return n
}

// CompressedCost returns the part of Cost that is in large compressed layers, for which it is only an upper bound.
func (u *Updater) CompressedCost(
	ctx context.Context, author ledger.AuthorID, repo, tag string, img *image.Image, before time.Time,
) (n int64) {
	last := u.previousImage(ctx, author, repo, tag, img.Root.Digest, before)
	if last == nil {
		return 0
	}
	had := map[digest.Digest]bool{}
	for _, b := range last.Map.Blobs {
		had[b.Digest] = true
	}
	return u.CompressedBytes(img, func(d digest.Digest) bool { return !had[d] })
}

// CompressedBytes returns the size of img's large compressed layers that are new.
func (u *Updater) CompressedBytes(img *image.Image, isNew func(digest.Digest) bool) (n int64) {
	for _, b := range img.Blobs {
		isPacked := strings.HasSuffix(b.MediaType, "gzip") || strings.HasSuffix(b.MediaType, "zstd")
		if isPacked && isNew(b.Digest) && b.Size >= minChunkedLayerSize && u.isCompressedBlob(b.Digest) {
			n += b.Size
		}
	}
	return n
}

// isCompressedBlob looks at the content, because some archives give plain layers the media type of gzip.
func (u *Updater) isCompressedBlob(d digest.Digest) bool {
	f, err := u.deps.Blobs.Open(d)
	if err != nil {
		return false
	}
	defer f.Close()
	return isCompressed(f)
}

// previousImage returns the local image that current most likely replaces: the newest other image with the same tag,
// or else the repository's newest image. Images stored later than the time before are ignored. It returns nil if the
// result would be current itself.
func (u *Updater) previousImage(
	ctx context.Context, author ledger.AuthorID, repo, tag string, current digest.Digest, before time.Time,
) (last *seed.LocalImage) {
	for _, hold := range u.releasedIn(ctx, author, repo) {
		if hold.Record.Added.After(before) {
			continue // usually the new release itself
		}
		if slices.Contains(hold.tags, tag) && hold.Map.Image.Digest != current {
			return hold.LocalImage
		}
		if last == nil {
			last = hold.LocalImage
		}
	}
	if last != nil && last.Map.Image.Digest == current {
		return nil
	}
	return last
}

// maxChunkQueue limits the layers that wait to be split into chunks in the background, for delta updates.
const maxChunkQueue = 64

// EnqueueChunking queues layer d for background chunking, so that its chunk list is ready for the next request.
func (u *Updater) EnqueueChunking(d digest.Digest) {
	select {
	case u.chunkQueue <- d:
	default:
	}
}

// Run computes the chunk lists of queued layers, one at a time, until ctx ends.
func (u *Updater) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case d := <-u.chunkQueue:
			if _, err := u.ChunkList(ctx, d); err != nil {
				u.log.Debug("cannot chunk a layer", "digest", d, "err", err)
			}
		}
	}
}
