package retention

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/transfers"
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
	name     string   // display name of an upstream image; see Collector.nameOf
	size     int64
	files    []digest.Digest
	reason   string
	lastUsed time.Time
	refused  bool                 // no signed release of the image passes validation any more
	part     *seed.PlatformSubset // the platforms stored on this node; nil if all are
	linked   int64                // the bytes of size that are only in containerd's store
	push     *untaggedPush        // set only if a collection may evict it from a gateway's registry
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

	sweep     Sweep          // the options with which the local registry reported its files
	confirmed []*storedImage // a gateway's releases that its keeper has confirmed

	// damaged are the replaced releases that have lost files. Their records stay, so that a backup can report which
	// releases were lost.
	damaged []store.Held
	remains map[digest.Digest]bool // the files of the damaged releases
	// keepsDamaged is set if loose or remains has the files of any image that has lost some.
	keepsDamaged bool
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
func (gc *Collector) buildLiveSet(ctx context.Context, s *liveSet, sweep Sweep, gone func(api.CollectedItem)) error {
	if err := gc.markLeased(s, gc.deps.Clients.LeasedImages(transfers.LeaseTimeout)); err != nil {
		return err
	}
	err := gc.markLive(ctx, s, sweep, gone)
	s.addSeekableCopies(gc.deps.Tars.SeekableCopies())
	return err
}

// briefLiveSet returns the confirmed set of files in use, without changing anything.
func (gc *Collector) briefLiveSet(ctx context.Context) (*liveSet, error) {
	s := newLiveSet()
	s.brief = true
	if err := gc.markLive(ctx, s, Sweep{DryRun: true}, func(api.CollectedItem) {}); err != nil {
		return s, err
	}
	return s, gc.confirm(s)
}

func (gc *Collector) markLive(ctx context.Context, s *liveSet, sweep Sweep, gone func(api.CollectedItem)) error {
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
	for _, u := range s.images {
		if u.reason == gatewayImage {
			s.confirmed = append(s.confirmed, u)
		}
	}
	isCached, err := gc.cachedPushes(s)
	if err != nil {
		return fmt.Errorf("reading the gateway's releases: %w", err)
	}
	sweep.Stays, sweep.IsCached = s.protected(), isCached
	s.sweep = sweep
	return gc.markRegistry(ctx, s, sweep, gone)
}

// markRegistry sweeps the local registry, and replaces s.registry by the files that it still needs.
func (gc *Collector) markRegistry(ctx context.Context, s *liveSet, sweep Sweep, gone func(api.CollectedItem)) error {
	clear(s.registry)
	err := gc.deps.LocalRegistry.Needs(ctx, sweep, func(d digest.Digest) { s.registry[d] = true }, gone)
	s.keepPushed()
	return err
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
