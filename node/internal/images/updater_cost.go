package images

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/image"
)

// Cost is how many bytes of an image those lack who have the last release of its repository before
// a time, the same tag's where there is one. 0: nobody has another, or ctx ended before that was known. What
// is cut for it, others are told at once when they ask.
func (u *Updater) Cost(ctx context.Context, author ledger.AuthorID, repo, tag string, img *image.Image, before time.Time) (n int64) {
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
		if l, err := u.chunkList(ctx, b.Digest); err == nil {
			old = append(old, l)
		}
	}
	for _, b := range img.Blobs {
		if had[b.Digest] {
			continue
		}
		l, err := u.chunkList(ctx, b.Digest)
		if err != nil { // it comes whole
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

// previousImage is the image that a tag had last beside one, or that was released last in its repository;
// nil where there is none, or it is that one.
func (u *Updater) previousImage(ctx context.Context, author ledger.AuthorID, repo, tag string, but digest.Digest, before time.Time) (last *LocalImage) {
	for _, hold := range u.releasedIn(ctx, author, repo) {
		if hold.Record.Added.After(before) {
			continue // this release itself, as a rule
		}
		if slices.Contains(hold.tags, tag) && hold.Map.Image.Digest != but {
			return hold.LocalImage
		}
		if last == nil {
			last = hold.LocalImage
		}
	}
	if last != nil && last.Map.Image.Digest == but {
		return nil
	}
	return last
}

// maxChunkQueue bounds the layers that are to be cut though nobody waits for it any more.
const maxChunkQueue = 64

// enqueueChunking has a layer cut when there is time, so that who asks again has its chunks.
func (u *Updater) enqueueChunking(d digest.Digest) {
	select {
	case u.chunkQueue <- d:
	default:
	}
}

// Run cuts layers for which nobody waited long enough, one after another, until ctx ends.
func (u *Updater) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case d := <-u.chunkQueue:
			if _, err := u.chunkList(ctx, d); err != nil {
				u.log.Debug("a layer is not cut", "digest", d, "err", err)
			}
		}
	}
}
