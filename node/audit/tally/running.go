package tally

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Container describes a running container.
type Container struct {
	ID, Name string // Name may be empty
	// Image is the reference that the container was created from. Digest is the image's manifest or index digest, if
	// known, and Config its config digest.
	Image, Digest, Config string
}

// Running returns the running containers, sorted by name.
func (t *Tally) Running() []Container {
	t.mu.RLock()
	defer t.mu.RUnlock()
	all := make([]Container, 0, len(t.running))
	for id, r := range t.running {
		if i := t.images[r.imageKey]; i != nil {
			ref := cmp.Or(r.ref, i.name)
			all = append(all, Container{ID: id, Name: r.name, Image: ref, Digest: i.digest, Config: i.config})
		}
	}
	slices.SortFunc(all, func(a, b Container) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return all
}

// setContainerName updates a running container's name from e. The caller holds t.mu.
func (t *Tally) setContainerName(e runs.Event) {
	if r := t.running[e.ID]; r != nil && e.Name != "" {
		r.name = e.Name
	}
}
