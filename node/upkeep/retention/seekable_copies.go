package retention

import (
	"slices"

	"github.com/opencontainers/go-digest"
)

// addSeekableCopies adds the seekable copies of layers to the files of their images. A seekable copy is a zstd layer
// stored again in a form that can be read from any position. byLayer maps a layer's digest to that of its copy.
//
// A copy then stays until its image is evicted. Otherwise it would be an unused file, and a full cache would delete it
// at once. The copies of protected images are deliberately left as unused files, so that they can still be deleted when
// space is short.
func (s *liveSet) addSeekableCopies(byLayer map[digest.Digest]digest.Digest) {
	for _, u := range s.images {
		if u.isProtected() || slices.ContainsFunc(u.parents, (*storedImage).isProtected) {
			continue
		}
		for _, d := range u.files {
			if seekable, ok := byLayer[d]; ok {
				u.files = append(u.files, seekable)
			}
		}
	}
}
