package delta

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/patchcache"
)

// maxSizeRatio is how many times as large as a layer its base may be, and the reverse.
const maxSizeRatio = 8

// SelectBases returns those of candidates that can be a base for the patch of a layer with that size. The ones of a similar
// size come first, and otherwise they keep their order.
func (u *Updater) SelectBases(candidates []image.TorrentBlob, size int64) (bases []digest.Digest) {
	if size < minChunkedLayerSize {
		return nil
	}
	for _, b := range bySimilarSize(slices.Clone(candidates), size) {
		isSimilar := b.Size >= minChunkedLayerSize && sizeDistance(b.Size, size) <= math.Log2(maxSizeRatio)
		if isSimilar && len(bases) < maxPatchBases && !slices.Contains(bases, b.Digest) && u.deps.Patches.IsPatchable(b.Digest) {
			bases = append(bases, b.Digest)
		}
	}
	return bases
}

// bySimilarSize sorts layers by their distance from size, and returns them. Sizes within a fifth count as equal.
func bySimilarSize(layers []image.TorrentBlob, size int64) []image.TorrentBlob {
	distance := func(b image.TorrentBlob) int { return int(4 * sizeDistance(b.Size, size)) }
	slices.SortStableFunc(layers, func(a, b image.TorrentBlob) int { return cmp.Compare(distance(a), distance(b)) })
	return layers
}

// Prepare has the patch for a task made in advance.
func (u *Updater) Prepare(task patchcache.Task) {
	if u.deps.Patches.IsPatchable(task.Target) {
		u.deps.Maker.Prepare(func(context.Context) []patchcache.Task { return []patchcache.Task{task} })
	}
}

// PrepareRelease has the patches made that lead to a new release, whose image m describes, from the previous ones.
func (u *Updater) PrepareRelease(author ledger.AuthorID, m image.TorrentMap) {
	if slices.ContainsFunc(m.Blobs, func(b image.TorrentBlob) bool { return b.Size >= minChunkedLayerSize }) {
		u.deps.Maker.Prepare(func(ctx context.Context) []patchcache.Task { return u.planRelease(ctx, author, m) })
	}
}

// NoteReader records that a peer downloads a release from this node.
func (u *Updater) NoteReader() { u.hasReader.Store(true) }

// PrepareOwnRelease is [Updater.PrepareRelease] on the author's machine. It does nothing unless that has served a reader
// since its start, or still has patches. Readers can always request one.
func (u *Updater) PrepareOwnRelease(author ledger.AuthorID, m image.TorrentMap) {
	if u.hasReader.Load() || !u.deps.Patches.IsEmpty() {
		u.PrepareRelease(author, m)
	}
}

// planRelease returns a task for each layer that a previous release of one of m's names lacks.
func (u *Updater) planRelease(ctx context.Context, author ledger.AuthorID, m image.TorrentMap) (tasks []patchcache.Task) {
	names, _ := u.namesOf(m.Infohash, author) // without them, peers have to request the patches
	var planned []digest.Digest
	for _, name := range names {
		previous, ok := u.predecessor(ctx, author, name, m)
		if !ok || slices.Contains(planned, previous.Image.Digest) {
			continue
		}
		planned = append(planned, previous.Image.Digest)
		for _, layer := range blobsOnlyIn(m, previous) {
			removed := nearestFirst(blobsOnlyIn(previous, m), layer.Size)
			if bases := u.SelectBases(removed, layer.Size); len(bases) > 0 && u.deps.Patches.IsPatchable(layer.Digest) {
				tasks = append(tasks, patchcache.Task{Target: layer.Digest, Bases: bases})
			}
		}
	}
	return tasks
}

// predecessor returns the image that users of name probably had before m: the last earlier one of the nearest variant.
func (u *Updater) predecessor(
	ctx context.Context, author ledger.AuthorID, name releaseName, m image.TorrentMap,
) (previous image.TorrentMap, ok bool) {
	all := u.releasedIn(ctx, author, name.repo)
	i := slices.IndexFunc(all, func(img taggedImage) bool { return img.Map.Infohash == m.Infohash })
	if i < 0 {
		return previous, false
	}
	wanted, nearest := variantOf(name.tag), math.MaxInt
	for _, img := range all[i+1 : min(len(all), i+1+maxRankedImages)] {
		distance := img.distanceFrom(wanted)
		if distance < nearest && len(img.largeLayers(0)) > 0 && u.isUnrevokedIn(author, name.repo, img.Map.Image.Digest) {
			previous, nearest = img.Map, distance
		}
	}
	return previous, nearest < math.MaxInt
}

// blobsOnlyIn returns the blobs of m that other lacks.
func blobsOnlyIn(m, other image.TorrentMap) []image.TorrentBlob {
	return slices.DeleteFunc(slices.Clone(m.Blobs), func(b image.TorrentBlob) bool { return slices.Contains(other.Blobs, b) })
}

// isReleasedIn reports whether strangers may read layer d, and an unrevoked release of a repository has it.
func (u *Updater) isReleasedIn(ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest) bool {
	for _, ih := range u.deps.Inventory.WithBlob(d) {
		if img, ok := u.deps.Inventory.Get(ih); ok && u.isUnrevokedIn(author, repo, img.Map.Image.Digest) {
			return u.isServed(ctx, d)
		}
	}
	return false
}
