package share

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// taggedImage holds the manifest or index that a tag points to, and the part of it that is to be shared: one platform
// or all.
type taggedImage struct {
	root     image.Descriptor
	img      *image.Image
	platform string
}

// publish signs a log entry stating that this node's author shares image t, then seeds and announces the image. If the
// entry needs other people's signatures, publish saves it as a proposal instead, and keeps the image stored until they
// have signed.
func (s *Sharer) publish(ctx context.Context, b imageDownload, t taggedImage, req api.ShareRequest) (out api.SharedImage, err error) {
	d, err := s.deps.Content.DeriveTorrents(ctx, t.img, nil, func(done, total int64) {
		b.report(api.Progress{Step: "hash", Item: t.img.Root.Digest.String(), Done: done, Total: total})
	})
	if err != nil {
		return out, fmt.Errorf("deriving torrents: %w", err)
	}
	defer s.deps.Blobs.NewLease().Add(digest.FromBytes(d.MapBytes)).Release()
	mapDigest, err := s.deps.Content.PutBytes(ctx, d.MapBytes)
	if err == nil {
		err = api.SpaceError(s.deps.Content.RecordTorrent(d))
	}
	if err != nil {
		return out, fmt.Errorf("storing the torrent map: %w", err)
	}
	share := s.statement(b.ref, t.root, t.img, d, mapDigest)
	// Save the record before signing, so that after a crash the next start seeds the image if it was signed.
	err = s.updateRecord(shareEntry{
		name:     share.Name(),
		platform: t.platform,
		shareRecord: shareRecord{
			Follow:  req.Follow,
			Current: seededImage{Infohash: share.Infohash, Root: t.root.Digest},
		},
	})
	if err == nil && req.Propose {
		err = s.deps.Publisher.RetainProposed(t.root.Digest, mapDigest)
	}
	if err != nil {
		return out, api.SpaceError(err)
	}
	said, p, err := signing.Share(ctx, s.deps.Signer, share, req.Way)
	if err != nil {
		return out, fmt.Errorf("signing the share of %s: %w", b.ref, err)
	}
	if said.Proposal != "" {
		return api.SharedImage{
			Name: share.Name(), Digest: t.root.Digest.String(), Since: share.Created, Size: share.Size, Entry: said.Entry, ShareCame: api.ShareCame{Proposal: said.Proposal},
			Magnet: s.deps.Seeder.LinkTo(d.Infohash, "", share.Name(), share.Size).String(), Follow: req.Follow,
		}, nil
	}
	s.deps.Seeder.RegisterSigned(ctx, d.Map, mapDigest)
	s.deps.LocalImages.RecordName(seed.NamedImage{Author: s.deps.Me.ID, Release: &share.Release, Share: share})
	s.deps.LocalImages.AddParentIndex(d.Infohash, share)
	b.report(api.Progress{Step: "announce", Item: share.Infohash})
	s.deps.Seeder.Announce(ctx, d.Infohash, d.Map, p)
	e, _, err := s.find(share.Name(), t.platform)
	if err != nil {
		return out, err
	}
	if out, err = s.describe(e); err == nil {
		out.Existed, out.Foreign = said.Existed, len(t.img.Foreign)
	}
	return out, err
}

// OnSigned is called when a proposed entry has collected its co-signatures and is in the author's log at index. If the
// entry shares an image of another registry, OnSigned seeds and announces that image.
func (s *Sharer) OnSigned(ctx context.Context, index uint64) error {
	p, err := s.deps.Ledger.Prove(ctx, s.deps.Me.ID, index)
	if err != nil {
		return err
	}
	e, _, err := p.Verify()
	if err != nil {
		return err
	}
	a, ok := e.Statement.(*ledger.Attest)
	if !ok {
		return nil
	}
	share, err := ledger.ShareIn(a)
	if err != nil {
		return nil //nolint:nilerr // the entry is not a share
	}
	if err := s.HoldShared(ctx); err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(share.Infohash)
	if err != nil {
		return err
	}
	hold, here := s.deps.Inventory.Complete(ih)
	if !here {
		return fmt.Errorf("%w: the content of %s; share it again", api.ErrNotFound, share.Name())
	}
	s.deps.Seeder.Announce(ctx, ih, hold.Map, p)
	return nil
}

// statement builds the unsigned log entry which states that the author shares img as ref. root is the manifest or
// index that the tag points to. d holds img's torrents, and mapDigest is the digest of the blob that lists them.
func (s *Sharer) statement(ref upstream.Ref, root image.Descriptor, img *image.Image, d *seed.DerivedTorrents, mapDigest digest.Digest) *ledger.Share {
	label := func(key string) string { return authorlog.FirstNonEmpty(img.Annotations[key], img.Labels[key]) }
	r := ledger.Release{
		Repo: ref.Repo, Tag: ref.Tag,
		Image: ledger.Descriptor{MediaType: img.Root.MediaType, Digest: img.Root.Digest, Size: img.Root.Size},
		Size:  d.Map.Size, Infohash: d.Infohash.String(),
		Torrents:    ledger.Descriptor{MediaType: image.MediaTypeTorrents, Digest: mapDigest, Size: int64(len(d.MapBytes))},
		Layers:      img.Layers(),
		Title:       label("org.opencontainers.image.title"),
		Description: label("org.opencontainers.image.description"),
		Labels:      maps.Clone(img.Labels),
		Created:     s.deps.Clock.Now().UTC().Truncate(24 * time.Hour),
	}
	for _, p := range img.Platforms {
		r.Platforms = append(r.Platforms, image.FormatPlatform(p))
	}
	share := &ledger.Share{Registry: ref.Host, Release: r.Fit()}
	if root.Digest != img.Root.Digest {
		share.Index = &ledger.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}
	}
	return share
}
