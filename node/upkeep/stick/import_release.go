package stick

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
)

// findRelease returns the valid release of img in the stored logs. It asks no peer.
func (s *Service) findRelease(ctx context.Context, img Image) (*fetch.Candidate, error) {
	t, err := s.deps.Catalog.ParseTarget(img.exactName())
	if err != nil {
		return nil, err
	}
	return s.deps.Fetcher.FindStored(ctx, t)
}

// importRelease takes in a release as a keeper takes an upload, and pins it. The releases beside it stay with it.
func (im *importing) importRelease(ctx context.Context, img Image) error {
	c, err := im.findRelease(ctx, img)
	if err != nil {
		return err
	}
	isPublic := func(b Blob) bool { return im.deps.Gates.IsPublic(ctx, b.Digest) }
	if err := im.copyBlobs(ctx, img, isPublic); err != nil {
		return err
	}
	u := &keeper.Uploads{Author: img.Author, Lease: im.lease, Blobs: map[digest.Digest]bool{}, Images: map[digest.Digest]image.TorrentMap{}}
	for _, b := range img.Blobs {
		u.Blobs[b.Digest] = true
	}
	if im.deps.Inventory.HasComplete(c.Release.Infohash) {
		err = im.deps.Documents.Adopt(ctx, img.Author, img.Root.Digest, u.Blobs)
	} else {
		err = im.seed(ctx, u, c)
	}
	if err != nil || img.isBeside() {
		return err
	}
	return im.deps.Pinner.PinStoredRelease(ctx, img.line(), img.Root.Digest)
}

// seed checks the copied files against the torrents that the author signed, and offers them to peers.
func (im *importing) seed(ctx context.Context, u *keeper.Uploads, c *fetch.Candidate) error {
	signed := c.Release.Image
	root := image.Descriptor{MediaType: signed.MediaType, Digest: signed.Digest, Size: signed.Size}
	if err := im.deps.Receiver.Verify(ctx, u, c.Release.Repo, root); err != nil {
		return fmt.Errorf("%w: %v", api.ErrStickDamaged, err)
	}
	m, ok := u.Images[c.Release.Torrents.Digest]
	if !ok || m.Infohash != c.Release.Infohash {
		return fmt.Errorf("%w: the image does not match the torrents that its author signed", api.ErrMalformed)
	}
	if err := im.deps.Receiver.Adopt(ctx, u); err != nil {
		return err
	}
	im.deps.Receiver.Announce(ctx, u.Author, m)
	return nil
}

// isCurrent reports whether the tag of the release img points to it, by the stored log.
func (s *Service) isCurrent(ctx context.Context, img Image) bool {
	t, err := s.deps.Catalog.ParseTarget(img.name())
	if err != nil {
		return false
	}
	releases, _ := s.deps.Catalog.Releases(ctx, t) // without a log, none is
	return len(releases) > 0 && releases[0].IsCurrent && releases[0].Digest == img.Root.Digest
}
