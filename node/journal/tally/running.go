package tally

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Container is one that runs.
type Container struct {
	ID, Name string // Name may be empty
	// Image is the reference that it was made of, Digest that of the image's manifest or index where it is
	// known, and Config that of its configuration.
	Image, Digest, Config string
}

// Running are the containers that run now, by name.
func (t *Tally) Running() []Container {
	t.mu.RLock()
	defer t.mu.RUnlock()
	all := make([]Container, 0, len(t.running))
	for id, r := range t.running {
		if i := t.images[r.imageKey]; i != nil {
			all = append(all, Container{ID: id, Name: r.name, Image: i.name, Digest: i.digest, Config: i.config})
		}
	}
	slices.SortFunc(all, func(a, b Container) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return all
}

// setContainerName notes what a container is called. The caller holds t.mu.
func (t *Tally) setContainerName(e runs.Event) {
	if r := t.running[e.ID]; r != nil && e.Name != "" {
		r.name = e.Name
	}
}
