package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Categories of disk usage. The first six are kinds of images.
const (
	KindPublished  = "published"  // published by this node's author
	KindPinned     = "pinned"     // pinned; takes precedence over other kinds
	KindFetched    = "fetched"    // fetched by the user
	KindLent       = "lent"       // replicas stored for peers
	KindSpare      = "spare"      // others' images, in disk space that the user donates
	KindRegistry   = "registry"   // pulled from another registry
	KindPushed     = "pushed"     // only pushed to the local registry
	KindUnfinished = "unfinished" // still being transferred
	KindUnneeded   = "unneeded"   // unused, and due for garbage collection
	KindDatabase   = "database"   // the database, authors' logs and the search index
)

// imageKinds returns the disk usage categories of images, in order of precedence. A file used by images of several
// categories is counted under the earliest.
func imageKinds() []string {
	return []string{KindPublished, KindPinned, KindFetched, KindLent, KindRegistry, KindSpare}
}

const (
	defaultPageSize, maxPageSize = 100, 1000
	// cacheTTLFactor is how long a listing of stored or revoked images is cached, as a multiple of the time that it
	// took to build.
	cacheTTLFactor = 4
)

// inventory holds the local images, largest first, and the disk usage of each kind.
type inventory struct {
	images []*storedImage
	cached map[digest.Digest][]listing.CachedImage
	sums   api.ImagesHere
}

// inventoryCache caches the list of local images and their disk usage. The longer the list took to build, the longer it
// is cached. It is rebuilt after each write.
type inventoryCache struct {
	mu      sync.Mutex
	value   *inventory
	written uint64 // the number of the data's version before value was built
	expires time.Time
}

func (gc *Collector) inventory(ctx context.Context) (*inventory, error) {
	l := &gc.disk.listed
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	written := gc.deps.Version().Number
	if l.value != nil && written == l.written && began.Before(l.expires) {
		return l.value, nil
	}
	inv, err := gc.newInventory(ctx)
	if err != nil {
		return nil, err
	}
	l.value, l.written, l.expires = inv, written, time.Now().Add(cacheTTLFactor*time.Since(began))
	return inv, nil
}

// newInventory lists the stored images and sums their disk usage by category, without updating their last-use times.
func (gc *Collector) newInventory(ctx context.Context) (*inventory, error) {
	s := newLiveSet()
	s.brief = true
	if err := gc.markLive(ctx, s, Sweep{DryRun: true}, func(api.CollectedItem) {}); err != nil {
		return nil, err
	}
	cached, err := gc.deps.Cache.ByDigest()
	if err != nil {
		return nil, err
	}
	isPlatform := func(u *storedImage) bool { return u.infohash == "" && cached[u.root] == nil }
	inv := &inventory{images: slices.DeleteFunc(mergeDuplicates(s.images), isPlatform), cached: cached}
	slices.SortFunc(inv.images, func(a, b *storedImage) int {
		return cmp.Or(cmp.Compare(b.size, a.size), cmp.Compare(a.root, b.root))
	})
	of, bytes := s.kinds(inv.images), map[string]int64{}
	inv.images = slices.DeleteFunc(inv.images, func(u *storedImage) bool {
		return len(cached[u.root]) > 0 && cached[u.root][0].IsImportedList
	})
	images := map[string]int{}
	for _, u := range inv.images {
		images[u.kind()]++
	}
	err = gc.deps.Blobs.Walk(func(d digest.Digest, size int64) error {
		kind := of[d]
		if kind == "" {
			if kind = KindUnfinished; gc.deps.Blobs.IsIdle(d, time.Now()) {
				kind = KindUnneeded
			}
		}
		bytes[kind] += size
		return nil
	})
	for _, kind := range append(imageKinds(), KindPushed, KindUnfinished, KindUnneeded) {
		if images[kind] > 0 || bytes[kind] > 0 {
			inv.sums.Kinds = append(inv.sums.Kinds, api.KindHere{Kind: kind, Images: images[kind], Bytes: bytes[kind]})
			inv.sums.Bytes += bytes[kind]
		}
	}
	inv.sums.ImageBytes = inv.sums.Bytes
	return inv, err
}

// kinds maps each file in use to the disk usage category, such as KindPinned, under which its size is reported.
func (s *liveSet) kinds(images []*storedImage) map[digest.Digest]string {
	of := map[digest.Digest]string{}
	claim := func(kind string, d digest.Digest) {
		if of[d] == "" {
			of[d] = kind
		}
	}
	for _, kind := range imageKinds() {
		for _, u := range images {
			if u.kind() == kind {
				for _, d := range u.files {
					claim(kind, d)
				}
			}
		}
	}
	for d := range s.registry {
		claim(KindPushed, d)
	}
	for _, set := range []map[digest.Digest]bool{s.loose, s.remains} {
		for d := range set {
			claim(KindPinned, d)
		}
	}
	return of
}

// mergeDuplicates merges images with the same root, such as one that was both fetched and pulled from a registry.
func mergeDuplicates(units []*storedImage) (out []*storedImage) {
	byRoot := map[digest.Digest]*storedImage{}
	for _, u := range units {
		first := byRoot[u.root]
		if first == nil {
			byRoot[u.root] = u
			out = append(out, u)
			continue
		}
		if first.infohash == "" {
			first.infohash, first.reason, first.holderInfo, first.part = u.infohash, u.reason, u.holderInfo, u.part
		}
		first.names = append(first.names, u.names...)
		first.files = append(first.files, u.files...)
		if u.lastUsed.After(first.lastUsed) {
			first.lastUsed = u.lastUsed
		}
	}
	return out
}

func (u *storedImage) kind() string {
	switch u.reason {
	case ownImage, gatewayImage:
		return KindPublished
	case pinnedImage:
		return KindPinned
	case replicaImage:
		return KindLent
	case donatedImage:
		return KindSpare
	case upstreamImage:
		return KindRegistry
	}
	return KindFetched
}

// Images returns a page of the local images, largest first, and the blob store's usage by kind.
func (gc *Collector) Images(ctx context.Context, req api.ImagesRequest) (api.ImagesHere, error) {
	if req.Kind != "" && !slices.Contains(imageKinds(), req.Kind) {
		return api.ImagesHere{}, fmt.Errorf("%w: the kind of an image must be one of %s, not %.100q",
			api.ErrBadRequest, strings.Join(imageKinds(), ", "), req.Kind)
	}
	if req.Limit < 0 || req.Offset < 0 {
		return api.ImagesHere{}, fmt.Errorf("%w: limit and offset must not be negative", api.ErrBadRequest)
	}
	inv, err := gc.inventory(ctx)
	if err != nil {
		return api.ImagesHere{}, fmt.Errorf("listing the images: %w", err)
	}
	onlyHere, err := gc.deps.Pinner.onlyHere(ctx)
	if err != nil {
		return api.ImagesHere{}, err
	}
	out := inv.sums
	out.Kinds, out.Images = slices.Clone(out.Kinds), []api.ImageHere{}
	page := inv.images
	if req.Kind != "" {
		page = slices.DeleteFunc(slices.Clone(page), func(u *storedImage) bool { return u.kind() != req.Kind })
	}
	out.Total = len(page)
	known := gc.disk.releases.At(gc.deps.Version())
	page = page[min(req.Offset, len(page)):]
	for _, u := range page[:min(cmp.Or(req.Limit, defaultPageSize), maxPageSize, len(page))] {
		i := gc.describeImage(ctx, u, inv.cached[u.root], known)
		i.OnlyHere = slices.ContainsFunc(onlyHere, func(r release) bool { return r.digest == u.root })
		out.Images = append(out.Images, i)
	}
	return out, ctx.Err()
}

// CountImages returns the number of images that [Collector.Images] lists, without walking their files.
func (gc *Collector) CountImages() (int, error) {
	roots, err := gc.deps.Cache.Digests()
	if err != nil {
		return 0, fmt.Errorf("counting the images: %w", err)
	}
	for _, img := range slices.Concat(gc.deps.Inventory.All(), gc.deps.Inventory.Partial()) {
		roots[img.Record.Root.Digest] = true
	}
	return len(roots), nil
}

// describeImage returns the entry for u in the listing of stored images. It is called only for the images on the
// requested page.
func (gc *Collector) describeImage(
	ctx context.Context, u *storedImage, cached []listing.CachedImage, known *releaseTable,
) api.ImageHere {
	i := api.ImageHere{
		Digest: u.root.String(),
		Size:   u.size,
		Kind:   u.kind(),
		Pinned: gc.deps.PinState.IsPinned(u.root),
		Used:   u.lastUsed.UTC(),
	}
	if u.counted {
		i.Holders = &u.holders
	}
	signed := u.size // the release's size, with all platforms
	if u.part != nil {
		i.Platforms, i.Partial, signed = u.part.Platforms, true, u.part.FullMap.Size
	}
	var names []string
	if ih, err := metainfo.ParseInfohash(u.infohash); err == nil {
		releases := slices.Clone(gc.listedReleases(ctx, u.infohash, known))
		i.Revoked = gc.revokedRelease(releases).Revoked
		for n, rec := range gc.sortOwnFirst(releases) {
			name := gc.deps.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag)
			switch {
			case slices.Contains(names, name): // only the first, best release under a name decides how it is shown
				continue
			case rec.Revoked != "":
				i.RevokedNames = append(i.RevokedNames, name)
			case !rec.IsCurrent:
				i.FormerNames = append(i.FormerNames, name)
			}
			names = append(names, name)
			if n == 0 {
				i.Magnet = gc.deps.Seeder.ListedLinkTo(ih, rec.Author, rec.Repo+":"+rec.Tag, signed).String()
				i.Signer, _ = gc.deps.Approver.SignerOf(rec.Author)
			}
			if !i.Partial {
				i.Platforms = rec.Platforms
			}
		}
		if i.Magnet == "" {
			i.Magnet = gc.deps.Seeder.ListedLinkTo(ih, "", "", signed).String()
		}
	}
	if len(names) == 0 && u.infohash != "" {
		sharers, _, _ := gc.deps.Shares.Of(u.infohash) // optional in a listing
		for _, s := range sharers {
			names = append(names, s.Name())
		}
	}
	for _, img := range cached {
		names = append(names, img.Names()...)
	}
	if len(cached) > 0 {
		var content listing.CachedContent
		if i.Cached, content = gc.deps.Cache.Describe(cached[0]); u.infohash == "" {
			i.Platforms, i.Partial = content.Here, len(content.Here) < len(content.Platforms)
		}
	}
	slices.SortFunc(names[min(1, len(names)):], versions.CompareNames)
	names = slices.Compact(names)
	if i.Ref = i.Digest; len(names) > 0 {
		i.Ref, i.Names = names[0], names[1:]
	}
	return i
}

type releaseTable = memo.Table[string, []authorlog.Release]

// listedReleases returns an image's releases, from known if possible. To save memory, they have only the fields that a
// listing needs. The caller must not change them.
func (gc *Collector) listedReleases(ctx context.Context, infohash string, known *releaseTable) []authorlog.Release {
	if all, ok := known.Get(infohash); ok {
		return all
	}
	all, err := gc.readReleases(ctx, infohash)
	if err != nil {
		gc.log.Debug("cannot read an image's releases", "infohash", infohash, "err", err)
		return all
	}
	for i, r := range all {
		rec := index.Record{
			Author:    r.Author,
			Repo:      strings.Clone(r.Repo), // a substring would keep the whole entry in memory
			Tag:       strings.Clone(r.Tag),
			Infohash:  infohash,
			Platforms: slices.Clone(r.Platforms),
			Revoked:   r.Revoked,
		}
		for n, platform := range rec.Platforms {
			rec.Platforms[n] = strings.Clone(platform)
		}
		all[i] = authorlog.Release{Record: rec, IsCurrent: r.IsCurrent, IsKnown: r.IsKnown}
	}
	known.Set(infohash, all)
	return all
}

// sortOwnFirst sorts an image's releases for display. Those under whose name the user published or fetched the image
// come first. Ties go to the user's own releases, because earlier versions of dockchain did not record such names.
func (gc *Collector) sortOwnFirst(all []authorlog.Release) []authorlog.Release {
	rank := func(r authorlog.Release) (rank int) {
		if gc.deps.LocalImages.LookupName(string(r.Author)+"/"+r.Repo+":"+r.Tag) != r.Infohash {
			rank += 2
		}
		if r.Author != gc.deps.Me {
			rank++
		}
		return rank
	}
	slices.SortStableFunc(all, func(a, b authorlog.Release) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}
