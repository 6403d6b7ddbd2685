package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// markImages adds all stored images to s, with the times of their last use.
func (gc *Collector) markImages(ctx context.Context, s *liveSet) error {
	if err := gc.markLocalImages(ctx, s); err != nil {
		return fmt.Errorf("reading the local images: %w", err)
	}
	if err := gc.markUpstreamImages(s); err != nil {
		return fmt.Errorf("reading the images of other registries: %w", err)
	}
	gc.updateLastUse(s.images)
	return nil
}

// markLocalImages adds the files of the seeded images to s, the set of files in use. It lists images that have lost
// files in s.stale.
func (gc *Collector) markLocalImages(ctx context.Context, s *liveSet) error {
	if _, err := gc.deps.Pinner.updateWanted(ctx); err != nil {
		return err
	}
	records, err := gc.deps.Store.AllHeld()
	if err != nil {
		return err
	}
	for _, rec := range records {
		ih, err := metainfo.ParseInfohash(rec.Infohash)
		if err != nil {
			return err
		}
		hold, ok := gc.deps.Inventory.Complete(ih)
		if ok {
			err = gc.markLocalImage(ctx, s, ih, hold)
		} else {
			err = gc.markPartial(ctx, s, rec, ih)
		}
		if err != nil {
			return err
		}
	}
	for _, hold := range gc.deps.Inventory.Partial() {
		ih, err := metainfo.ParseInfohash(hold.Record.Infohash)
		if err == nil {
			err = gc.markLocalImage(ctx, s, ih, hold)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// markLocalImage marks the files of one seeded image as in use, for the platforms that this node stores.
func (gc *Collector) markLocalImage(
	ctx context.Context, s *liveSet, ih metainfo.Infohash, hold *seed.LocalImage,
) (err error) {
	rec := hold.Record
	u := &storedImage{
		root: rec.Root.Digest, infohash: rec.Infohash, size: hold.Map.Size, files: []digest.Digest{rec.Map},
		lastUsed: gc.deps.Inventory.LastUse(ih), part: hold.Subset,
	}
	for _, b := range hold.Map.Blobs {
		u.files = append(u.files, b.Digest)
	}
	u.files = append(u.files, gc.deps.Inventory.ParentIndexes(ih)...)
	if u.reason, err = gc.retentionReason(ih, rec.Root.Digest); err != nil {
		return err
	}
	u.holders, u.counted = gc.deps.PinState.otherHolders(ih)
	if !s.brief {
		if u.isProtected() {
			u.refused = u.reason == ownImage && gc.isRevoked(ctx, ih)
		} else {
			u.refused = !gc.deps.Validator.MayServe(ctx, ih)
		}
	}
	s.images = append(s.images, u)
	return nil
}

// markPartial handles an image that has lost some files. If the image is exempt from eviction, its remaining files are
// marked as in use, because they may be the only copies.
func (gc *Collector) markPartial(ctx context.Context, s *liveSet, rec store.Held, ih metainfo.Infohash) error {
	why, err := gc.retentionReason(ih, rec.Root.Digest)
	if err != nil {
		return err
	}
	u := storedImage{reason: why, refused: why == ownImage && gc.isRevoked(ctx, ih)}
	isReplaced := slices.ContainsFunc(gc.deps.PinState.wanted.Load().replaced, func(w wantedImage) bool { return w.infohash == ih })
	files := s.loose
	switch {
	case u.isProtected():
	case isReplaced:
		s.damaged, files = append(s.damaged, rec), s.remains
	default:
		s.stale = append(s.stale, rec)
		return nil
	}
	s.keepsDamaged = true
	m, err := gc.deps.Content.ReadMap(rec.Map)
	// The torrent map is unreadable, but the image's manifests list the same blobs.
	if err != nil {
		return gc.deps.Pinner.WalkBlobs(rec.Root.Digest, func(d digest.Digest, _ int64) { files[d] = true })
	}
	files[rec.Map] = true
	for _, b := range m.Blobs {
		files[b.Digest] = true
	}
	return nil
}

func (gc *Collector) retentionReason(ih metainfo.Infohash, root digest.Digest) (string, error) {
	if gc.deps.PinState.IsPinned(root) {
		return pinnedImage, nil
	}
	places, err := gc.deps.Store.ReleasesOf(ih.String())
	if err != nil {
		return "", err
	}
	isOwn := slices.ContainsFunc(places, func(at store.ReleaseAt) bool { return at.Author == gc.deps.Me })
	if isOwn {
		names, err := gc.deps.Pinner.gatewayNames(ih)
		if err != nil || len(names) == 0 {
			return ownImage, err
		}
	}
	if gc.deps.PinState.isKept(ih.String()) {
		return pinnedImage, nil
	}
	if gc.deps.Sharer.IsShared(ih.String()) {
		return sharedImage, nil
	}
	if isOwn {
		return gatewayImage, nil
	}
	if gc.deps.Donor.Has(ih) {
		return donatedImage, nil
	}
	if gc.deps.Pinner.IsReplica(ih) {
		return replicaImage, nil
	}
	return fetchedImage, nil
}

// isRevoked reports whether an image has a revoked release and no valid one. Other validation failures, such as missing
// cosignatures on the author's log, do not count, because they may be temporary.
func (gc *Collector) isRevoked(ctx context.Context, ih metainfo.Infohash) bool {
	var e *api.RejectedError
	return !gc.deps.Validator.MayServe(ctx, ih) && errors.As(gc.deps.Validator.Rejection(ctx, ih), &e) &&
		slices.ContainsFunc(e.Verdict.Reasons, func(r ledger.Reason) bool {
			return r.Rule == ledger.RuleUnrevoked && !r.OK
		})
}

// nameOf returns the display name of u. That of a seeded image takes reading its releases.
func (gc *Collector) nameOf(ctx context.Context, u *storedImage) string {
	if u.infohash == "" {
		return u.name
	}
	if all := gc.releasesOf(ctx, u.infohash); len(all) > 0 {
		return gc.deps.Catalog.RefOf(all[0].Author, all[0].Repo, all[0].Tag)
	}
	if all, _, err := gc.deps.Shares.Of(u.infohash); err == nil && len(all) > 0 {
		return all[0].Name()
	}
	return u.root.String()
}

// markUpstreamImages adds the images pulled from other registries to s, the set of files in use.
func (gc *Collector) markUpstreamImages(s *liveSet) error {
	byRoot := map[digest.Digest]*storedImage{}
	var attached map[digest.Digest][]digest.Digest
	err := gc.deps.Upstream.View(func(tx kv.Txn) error {
		var names []string
		for key, b := range tx.Each(pulled.ImageKey, "") {
			a, err := pulled.DecodeTagRecord(b)
			if err != nil {
				continue // a corrupt record gives access to no blobs
			}
			name, _, _ := strings.Cut(key, "@")
			u := byRoot[a.Root.Digest]
			if u == nil {
				u = &storedImage{
					root:     a.Root.Digest,
					name:     name + "@" + a.Root.Digest.String(),
					reason:   upstreamImage,
					lastUsed: a.Checked,
				}
				byRoot[a.Root.Digest] = u
			}
			u.names = append(u.names, name)
			names = append(names, name)
		}
		attached = pulled.ReadAttachments(tx, slices.Compact(names))
		return tx.Err()
	})
	if err != nil {
		return err
	}
	linked := gc.deps.Layers.Linked()
	for _, u := range byRoot {
		if gc.deps.PinState.IsPinned(u.root) {
			u.reason = pinnedImage
		}
		err := gc.deps.Pinner.WalkBlobs(u.root, func(d digest.Digest, size int64) {
			u.files = append(u.files, d)
			if gc.deps.Layers.IsEnabled() { // containerd may have deleted the layer
				size, _ = gc.deps.Blobs.Stat(d)
			}
			u.size += size + linked[d]
			u.linked += linked[d]
		})
		if err != nil {
			return err
		}
		s.images = append(s.images, u)
	}
	linkIndexes(byRoot)
	linkAttachments(byRoot, attached)
	return nil
}
