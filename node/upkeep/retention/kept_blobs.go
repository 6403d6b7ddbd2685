package retention

import (
	"cmp"
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// KeptBlobs returns the blobs that the node ought to have, whether or not they are still on the disk. These are the
// blobs of the protected images and replaced releases that were once stored. The result has only the blobs for which
// match is true, each with the name of an image that contains it. The pins in except do not count.
func (gc *Collector) KeptBlobs(
	ctx context.Context, match func(digest.Digest) bool, except PinSet,
) (map[digest.Digest]string, error) {
	records, err := gc.deps.Store.AllHeld()
	if err != nil {
		return nil, err
	}
	for _, hold := range gc.deps.Inventory.Partial() {
		records = append(records, hold.Record)
	}
	// matching holds each image's matching blobs, by infohash. Most images usually have none, and filtering those out
	// first avoids the cost of deciding whether they are protected.
	matching := map[string][]digest.Digest{}
	for _, rec := range records {
		matching[rec.Infohash] = slices.DeleteFunc(gc.heldBlobs(rec), func(d digest.Digest) bool { return !match(d) })
	}
	records = slices.DeleteFunc(records, func(rec store.Held) bool { return len(matching[rec.Infohash]) == 0 })
	protected, err := gc.Protected(ctx, records)
	if err != nil {
		return nil, err
	}
	isReplaced := map[string]bool{}
	for _, w := range gc.deps.PinState.wanted.Load().replaced {
		isReplaced[w.infohash.String()] = true
	}
	replaced := slices.DeleteFunc(records, func(rec store.Held) bool { return !isReplaced[rec.Infohash] })
	found := map[digest.Digest]string{}
	for _, rec := range slices.Concat(protected, replaced) {
		name := gc.NameOf(ctx, rec)
		for _, d := range matching[rec.Infohash] {
			found[d] = cmp.Or(found[d], name)
		}
	}
	for _, pin := range gc.pinsExcept(except) {
		for _, d := range gc.upstreamBlobs(ctx, pin) {
			if match(d) {
				found[d] = pin.Name
			}
		}
	}
	return found, ctx.Err()
}

// ConfirmedPushes returns a function that reports whether a blob of the local repository name is part of a release that
// this gateway's keeper has confirmed. On other nodes, that is never so.
func (gc *Collector) ConfirmedPushes() (func(name string, d digest.Digest) bool, error) {
	var records []store.Held
	if len(gc.deps.Pinner.deps.Gateway) > 0 {
		var err error
		if records, err = gc.deps.Store.AllHeld(); err != nil {
			return nil, err
		}
	}
	repositories := map[digest.Digest][]string{}
	for _, rec := range records {
		ih, err := metainfo.ParseInfohash(rec.Infohash)
		if err != nil {
			return nil, err
		}
		names, err := gc.deps.Pinner.gatewayNames(ih)
		if err != nil {
			return nil, err
		}
		for _, d := range gc.heldBlobs(rec) {
			repositories[d] = append(repositories[d], names...)
		}
	}
	return func(name string, d digest.Digest) bool { return slices.Contains(repositories[d], name) }, nil
}

// heldBlobs returns the torrent map and the blobs of image rec, for the platforms that this node stores. It answers
// from memory if the image is in the inventory, and otherwise falls back to [Collector.BlobsOf].
func (gc *Collector) heldBlobs(rec store.Held) []digest.Digest {
	ih, _ := metainfo.ParseInfohash(rec.Infohash) // an error gives the zero infohash, which the inventory lacks
	hold, ok := gc.deps.Inventory.Get(ih)
	if !ok {
		return gc.BlobsOf(rec)
	}
	all := []digest.Digest{hold.Record.Map}
	for _, b := range hold.Map.Blobs {
		all = append(all, b.Digest)
	}
	return all
}

// Protected returns those of the images that are exempt from eviction.
func (gc *Collector) Protected(ctx context.Context, images []store.Held) (protected []store.Held, _ error) {
	if _, err := gc.deps.Pinner.updateWanted(ctx); err != nil {
		return nil, err
	}
	for _, rec := range images {
		ih, err := metainfo.ParseInfohash(rec.Infohash)
		if err != nil {
			return nil, err
		}
		why, err := gc.retentionReason(ih, rec.Root.Digest)
		if err != nil {
			return nil, err
		}
		if u := (storedImage{reason: why, refused: why == ownImage && gc.isRevoked(ctx, ih)}); u.isProtected() {
			protected = append(protected, rec)
		}
	}
	return protected, nil
}

// NameOf returns a name that identifies the image rec unambiguously in commands. If all its tags have moved to other
// images, that name has the form AUTHOR/REPO@DIGEST.
func (gc *Collector) NameOf(ctx context.Context, rec store.Held) string {
	releases := gc.releasesOf(ctx, rec.Infohash)
	if len(releases) == 0 {
		return gc.namesOf(ctx, rec)[0]
	}
	if i := slices.IndexFunc(releases, func(r authorlog.Release) bool { return r.IsCurrent }); i >= 0 {
		return gc.deps.Catalog.RefOf(releases[i].Author, releases[i].Repo, releases[i].Tag)
	}
	return gc.deps.Catalog.NameOf(releases[0].Author) + "/" + releases[0].Repo + "@" + rec.Root.Digest.String()
}

// BlobsOf returns an image's torrent map and blobs, as far as the map or the manifests are readable.
func (gc *Collector) BlobsOf(rec store.Held) []digest.Digest {
	all := []digest.Digest{rec.Map}
	m, err := gc.deps.Content.ReadMap(rec.Map)
	if err != nil {
		return append(all, gc.knownBlobs(rec.Root.Digest)...)
	}
	for _, b := range m.Blobs {
		all = append(all, b.Digest)
	}
	return all
}

// upstreamBlobs returns the blobs of the pinned platforms, if pin is for an image of another registry.
func (gc *Collector) upstreamBlobs(ctx context.Context, pin pinRecord) []digest.Digest {
	if pin.Infohash != "" || pin.Name == "" {
		return nil
	}
	entries := gc.deps.Pinner.indexEntries(pin.Digest)
	if entries == nil {
		return gc.knownBlobs(pin.Digest)
	}
	all := []digest.Digest{pin.Digest}
	for _, manifest := range gc.pinnedManifests(ctx, pin) {
		all = append(all, gc.knownBlobs(manifest)...)
	}
	return all
}

// pinnedManifests returns the manifests of the platforms that pin names, as far as its index is readable.
func (gc *Collector) pinnedManifests(ctx context.Context, pin pinRecord) (all []digest.Digest) {
	for _, platform := range pin.platforms {
		if manifest, err := manifestFor(ctx, gc.deps.Pinner.deps.Content, pin.Digest, platform); err == nil {
			all = append(all, manifest)
		}
	}
	return all
}

// knownBlobs returns root and the blobs that it references, as far as its manifests are readable.
func (gc *Collector) knownBlobs(root digest.Digest) (all []digest.Digest) {
	// A read error only ends the list early. The unreadable manifest itself is in the list, because it is visited
	// first.
	_ = gc.deps.Pinner.WalkBlobs(root, func(d digest.Digest, _ int64) { all = append(all, d) })
	return all
}
