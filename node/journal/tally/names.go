package tally

import (
	"slices"

	"github.com/opencontainers/go-digest"
)

// Names returns the references under which the image with the given manifest or index digest was last run.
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
