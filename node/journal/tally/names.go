package tally

import (
	"slices"

	"github.com/opencontainers/go-digest"
)

// Names are the references by which containers were made last of an image, by the digest of its
// manifest or index.
func (t *Tally) Names(image digest.Digest) (all []string) {
	t.countAllRunning()
	t.mu.RLock()
	defer t.mu.RUnlock()
	for i := range t.byRoot[string(image)] {
		if i.name != "" && !slices.Contains(all, i.name) {
			all = append(all, i.name)
		}
	}
	slices.Sort(all)
	return all
}
