package retention

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/release/seed"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The reasons why an image is stored. The first three protect it from eviction.
const (
	ownImage      = "released by this node"
	pinnedImage   = "pinned"
	sharedImage   = "shared by this node"
	fetchedImage  = "fetched"
	gatewayImage  = "confirmed by the keeper"
	upstreamImage = "from another registry"
	replicaImage  = "kept for others"
	donatedImage  = "held for everybody in --share-room"
)

// storedImage is a local image and its files, as seen by the garbage collector.
type storedImage struct {
	root     digest.Digest
	infohash string   // the image's torrent; "" for an upstream image without a release
	names    []string // upstream names under which it was pulled
	name     string   // display name
	size     int64
	files    []digest.Digest
	reason   string
	lastUsed time.Time
	refused  bool                 // no signed release of the image passes validation any more
	part     *seed.PlatformSubset // the platforms stored on this node; nil if all are
	linked   int64                // the bytes of size that are only in containerd's store
	holderInfo

	// The parents of an upstream image are the cached indexes that list it, and the images to which it is attached.
	parents, children []*storedImage
}

// holderInfo is the number of other nodes that have an image, and whether they were counted.
type holderInfo struct {
	holders int
	counted bool
}

// isProtected reports whether u is exempt from eviction.
func (u *storedImage) isProtected() bool {
	return (u.reason == ownImage && !u.refused) || u.reason == pinnedImage || u.reason == sharedImage
}

// liveSet is the result of the mark phase: the files in use, grouped by what uses them.
type liveSet struct {
	registry map[digest.Digest]bool // files that the local registry uses
	loose    map[digest.Digest]bool // files of pins, releases awaiting signatures, podman's mounts or the KeepList
	mounted  []digest.Digest        // the files in loose that podman has mounted
	leased   map[digest.Digest]bool // the files of leased images
	images   []*storedImage
	stale    []store.Held // records of incomplete images
	brief    bool         // build the set without looking up image names or validating releases

	// damaged are the replaced releases that have lost files. Their records stay, so that a backup can report which
	// releases were lost.
	damaged []store.Held
	remains map[digest.Digest]bool // the files of the damaged releases
}

func newLiveSet() *liveSet {
	return &liveSet{
		registry: map[digest.Digest]bool{},
		loose:    map[digest.Digest]bool{},
		leased:   map[digest.Digest]bool{},
		remains:  map[digest.Digest]bool{},
	}
}

// needed returns the files in s, except those that are only leased.
func (s *liveSet) needed() map[digest.Digest]bool {
	all := map[digest.Digest]bool{}
	for _, set := range []map[digest.Digest]bool{s.registry, s.loose, s.remains} {
		for d := range set {
			all[d] = true
		}
	}
	for _, u := range s.images {
		for _, d := range u.files {
			all[d] = true
		}
	}
	return all
}

// protected returns a function that reports whether the image with digest root is exempt from eviction. An image may
// appear in s several times, and one exempt entry is enough.
func (s *liveSet) protected() func(root digest.Digest) bool {
	roots := map[digest.Digest]bool{}
	for _, u := range s.images {
		roots[u.root] = roots[u.root] || u.isProtected()
	}
	return func(root digest.Digest) bool { return roots[root] || s.loose[root] || s.remains[root] }
}

// buildLiveSet is the mark phase of garbage collection: it adds the files in use to s. The blob store itself
// keeps files added during the scan from being deleted. sweep holds the options for cleaning up the local registry,
// and gone is called for each item removed from it.
func (gc *Collector) buildLiveSet(ctx context.Context, s *liveSet, sweep Sweep, gone func(CollectedItem)) error {
	if err := gc.markLeased(s, gc.deps.Clients.LeasedImages(transfers.LeaseTimeout)); err != nil {
		return err
	}
	err := gc.markLive(ctx, s, sweep, gone)
	s.addSeekableCopies(gc.deps.Tars.SeekableCopies())
	return err
}

func (gc *Collector) markLive(ctx context.Context, s *liveSet, sweep Sweep, gone func(CollectedItem)) error {
	if err := gc.markLeased(s, gc.deps.Blobs.LeasedImages()); err != nil {
		return err
	}
	if err := gc.markImages(ctx, s); err != nil {
		return err
	}
	if err := gc.markLoose(s); err != nil {
		return fmt.Errorf("reading pins: %w", err)
	}
	if err := gc.markAttachments(s); err != nil {
		return fmt.Errorf("listing READMEs: %w", err)
	}
	if gc.deps.LocalRegistry == nil {
		return nil
	}
	isCached, err := gc.cachedPushes(s)
	if err != nil {
		return fmt.Errorf("reading the gateway's releases: %w", err)
	}
	sweep.Stays, sweep.IsCached = s.protected(), isCached
	if err := gc.deps.LocalRegistry.Needs(ctx, sweep, func(d digest.Digest) { s.registry[d] = true }, gone); err != nil {
		return err
	}
	gc.keepPushed(s)
	return nil
}

// A KeepList returns the files that must stay although no database record needs them. It fails if the database is
// damaged, because records may then have been overlooked.
type KeepList func() (map[digest.Digest]bool, error)

// confirm adds to s the files that must stay although no database record needs them (see [KeepList]). It fails if the
// database is damaged, because s could then lack files that are in use. So call confirm after building s, and delete no
// file unless it succeeds.
func (gc *Collector) confirm(s *liveSet) error {
	if gc.deps.MustKeep == nil {
		return nil
	}
	kept, err := gc.deps.MustKeep()
	maps.Copy(s.loose, kept)
	return err
}

// markLeased adds the files of the images roots to s.leased.
func (gc *Collector) markLeased(s *liveSet, roots []digest.Digest) error {
	slices.Sort(roots)
	for _, root := range slices.Compact(roots) {
		if image.CheckDigest(root) != nil {
			continue // the operation that leased this invalid digest is about to fail
		}
		if err := gc.deps.Pinner.WalkBlobs(root, func(d digest.Digest, _ int64) { s.leased[d] = true }); err != nil {
			return fmt.Errorf("reading a leased image: %w", err)
		}
	}
	return nil
}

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
		u.name = gc.imageName(ctx, ih, rec.Root.Digest)
		u.refused = (!u.isProtected() || (u.reason == ownImage && gc.isRevoked(ctx, ih))) &&
			!gc.deps.Validator.MayServe(ctx, ih)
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

// isRevoked reports whether the newest release of an image was revoked. Other validation failures, such as missing
// cosignatures on the author's log, do not count, because they may be temporary.
func (gc *Collector) isRevoked(ctx context.Context, ih metainfo.Infohash) bool {
	var e *errdefs.RejectedError
	return errors.As(gc.deps.Validator.Rejection(ctx, ih), &e) &&
		slices.ContainsFunc(e.Verdict.Reasons, func(r ledger.Reason) bool {
			return r.Rule == ledger.RuleUnrevoked && !r.OK
		})
}

// imageName returns the display name of an image.
func (gc *Collector) imageName(ctx context.Context, ih metainfo.Infohash, root digest.Digest) string {
	if all := gc.releasesOf(ctx, ih.String()); len(all) > 0 {
		return gc.deps.Catalog.RefOf(all[0].Author, all[0].Repo, all[0].Tag)
	}
	if all, _, err := gc.deps.Shares.Of(ih.String()); err == nil && len(all) > 0 {
		return all[0].Name()
	}
	return root.String()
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

// markLoose adds to s the files that must be kept even if no listed image uses them. These are the files of pins, of
// releases that await co-signatures, and of podman's mounts.
func (gc *Collector) markLoose(s *liveSet) error {
	roots := map[digest.Digest]bool{}
	for _, p := range gc.deps.PinState.Pins.List() {
		roots[p.Digest] = true
	}
	proposed, err := gc.deps.Publisher.Proposed()
	if err != nil {
		return err
	}
	for _, p := range proposed {
		roots[p.Root] = true
		s.loose[p.Map] = true
	}
	if s.mounted, err = gc.deps.LocalImages.MountedBlobs(); err != nil {
		return err
	}
	for _, d := range s.mounted {
		s.loose[d] = true
	}
	for root := range roots {
		if err := gc.deps.Pinner.WalkBlobs(root, func(d digest.Digest, _ int64) { s.loose[d] = true }); err != nil {
			return err
		}
	}
	return nil
}

// markAttachments adds READMEs and other documents to their images, so that they are deleted together.
func (gc *Collector) markAttachments(s *liveSet) error {
	units := map[digest.Digest][]*storedImage{}
	for _, u := range s.images {
		units[u.root] = append(units[u.root], u)
	}
	needs, err := gc.deps.Documents.Referenced(func(image digest.Digest) bool {
		return units[image] != nil || s.loose[image] || s.leased[image] || s.remains[image]
	})
	for image, documents := range needs {
		for _, u := range units[image] {
			u.files = append(u.files, documents...)
		}
		for _, d := range documents {
			if s.leased[image] {
				s.leased[d] = true
			}
			if units[image] == nil && s.loose[image] {
				s.loose[d] = true
			}
			if s.remains[image] {
				s.remains[d] = true
			}
		}
	}
	return err
}
