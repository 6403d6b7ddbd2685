package images

import (
	"cmp"
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/chunks"
)

const (
	// maxBaseImages bounds the images of one repository whose layers are looked at, the newest first.
	maxBaseImages = 4
	// maxBaseLayers bounds the layers from which one is put together, minSimilarity how many of the 64
	// hashes one of another repository must have in common with it.
	maxBaseLayers = 16
	minSimilarity = 4
)

// repoLayers are the layers of images of a repository that are here and can have something in
// common with the next ones. known tells that there are images at all.
func (u *Updater) repoLayers(ctx context.Context, author ledger.AuthorID, repo string) (layers []digest.Digest, known bool) {
	images := 0
	for _, hold := range u.releasedIn(ctx, author, repo) {
		if images == maxBaseImages {
			break
		}
		images++
		for _, b := range hold.Map.Blobs {
			if b.Size >= minChunkedLayerSize && !slices.Contains(layers, b.Digest) && u.isUncompressed(b.Digest) {
				layers = append(layers, b.Digest)
			}
		}
	}
	return layers, images > 0
}

func (u *Updater) isUncompressed(d digest.Digest) bool {
	f, err := u.deps.Blobs.Open(d)
	if err != nil {
		return false
	}
	defer f.Close()
	return !isCompressed(f)
}

// similarLayers are layers that were cut before, the most alike first.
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

// loadSketches notes the layers that were cut before this start, once.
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
