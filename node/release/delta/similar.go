package delta

import (
	"cmp"
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
)

const (
	// maxBaseImages is how many of a repository's images are searched for reusable chunks.
	maxBaseImages = 4
	// maxBaseLayers limits the local layers from which chunks are copied into one layer being downloaded. A layer from
	// another repository qualifies only if the two layers' samples of 64 chunk hashes have at least minSimilarity
	// hashes in common.
	maxBaseLayers = 16
	minSimilarity = 4
)

// Bases returns the local layers of a repository from which a layer of that size, in a release with that tag, can most
// likely reuse chunks. The size 0 stands for any layer.
func (u *Updater) Bases(ctx context.Context, author ledger.AuthorID, repo, tag string, size int64) []digest.Digest {
	layers, _ := u.repoLayers(ctx, WantedLayer{Author: author, Repo: repo, Tag: tag, Blob: image.TorrentBlob{Size: size}})
	return layers[:min(len(layers), maxBaseLayers)]
}

// repoLayers returns the large, uncompressed layers of the local images that rank best for l, as sources for a delta
// update. known reports whether the repository has any local image.
func (u *Updater) repoLayers(ctx context.Context, l WantedLayer) (layers []digest.Digest, known bool) {
	all := u.releasedIn(ctx, l.Author, l.Repo)
	ranked := rankImages(all, l.Tag, l.Blob.Size)
	for _, img := range ranked[:min(len(ranked), maxBaseImages)] {
		for _, b := range img.largeLayers(l.Blob.Size) {
			if !slices.Contains(layers, b.Digest) && u.isUncompressed(b.Digest) {
				layers = append(layers, b.Digest)
			}
		}
	}
	return layers, len(all) > 0
}

func (u *Updater) isUncompressed(d digest.Digest) bool {
	f, err := u.deps.Blobs.Open(d)
	if err != nil {
		return false
	}
	defer f.Close()
	return !isCompressed(f)
}

// similarLayers returns the chunked local layers that resemble wanted, most similar first.
func (u *Updater) similarLayers(wanted chunks.Sketch) (layers []digest.Digest) {
	u.loadSketches()
	u.mu.Lock()
	defer u.mu.Unlock()
	like := map[digest.Digest]int{}
	for d, s := range u.sketches {
		if n := s.Like(wanted); n >= minSimilarity {
			like[d] = n
			layers = append(layers, d)
		}
	}
	slices.SortFunc(layers, func(a, b digest.Digest) int {
		return cmp.Or(cmp.Compare(like[b], like[a]), cmp.Compare(a, b))
	})
	return layers
}

// loadSketches reads the layers' chunk lists cached on disk, and keeps a sample of each for finding similar layers.
// Only the first call has an effect.
func (u *Updater) loadSketches() {
	u.sketchesOnce.Do(func() {
		for _, d := range u.lists.layers() {
			if size, err := u.deps.Blobs.Stat(d); err != nil {
				u.lists.drop(d) // the layer is gone
			} else if l, ok := u.cachedList(d, size); ok {
				u.addSketch(d, l.Sketch())
			}
		}
	})
}
