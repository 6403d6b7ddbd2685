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
	// maxImages bounds the images of one repository whose layers are looked at, the newest first.
	maxImages = 4
	// maxLayers bounds the layers from which one is put together, leastLike how many of the 64
	// hashes one of another repository must have in common with it.
	maxLayers = 16
	leastLike = 4
)

// sameRepo are the layers of images of a repository that are here and can have something in
// common with the next ones. known tells that there are images at all.
func (u *Updater) sameRepo(ctx context.Context, author ledger.AuthorID, repo string) (layers []digest.Digest, known bool) {
	images := 0
	for _, hold := range u.releasedIn(ctx, author, repo) {
		if images == maxImages {
			break
		}
		images++
		for _, b := range hold.Map.Blobs {
			if b.Size >= leastLayer && !slices.Contains(layers, b.Digest) && u.isRaw(b.Digest) {
				layers = append(layers, b.Digest)
			}
		}
	}
	return layers, images > 0
}

func (u *Updater) isRaw(d digest.Digest) bool {
	f, err := u.Blobs.Open(d)
	if err != nil {
		return false
	}
	defer f.Close()
	return !isCompressed(f)
}

// alike are layers that were cut before, the most alike first.
func (u *Updater) alike(wanted chunks.Sketch) (layers []digest.Digest) {
	u.remember()
	u.mu.Lock()
	defer u.mu.Unlock()
	like := map[digest.Digest]int{}
	for d, s := range u.sketches {
		if n := s.Like(wanted); n >= leastLike {
			like[d] = n
			layers = append(layers, d)
		}
	}
	slices.SortFunc(layers, func(a, b digest.Digest) int {
		return cmp.Or(cmp.Compare(like[b], like[a]), cmp.Compare(a, b))
	})
	return layers
}

// remember notes the layers that were cut before this start, once.
func (u *Updater) remember() {
	u.remembered.Do(func() {
		for _, d := range u.lists.layers() {
			if size, err := u.Blobs.Stat(d); err != nil {
				u.lists.drop(d) // the layer is gone
			} else if l, ok := u.kept(d, size); ok {
				u.note(d, l.Sketch())
			}
		}
	})
}
