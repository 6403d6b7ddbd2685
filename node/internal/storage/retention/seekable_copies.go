package retention

import (
	"slices"

	"github.com/opencontainers/go-digest"
)

// addSeekableCopies makes the seekable copies of layers part of their images, so that they are evicted together.
// Otherwise a full cache would keep none. Protected images get none, so their copies go first when space is short.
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
