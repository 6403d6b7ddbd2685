package tally

import "github.com/dockchains/dockchain/reputation/runs"

// The Engine does not always say all of an image: of one whose container was removed at once only its
// name is known, and of one that containerd stores only the digest of its manifest. It is the same image
// all the same.

// find gives the image of an event, nil where it is a new one. The caller holds t.mu.
func (t *Tally) find(e runs.Event) *image {
	if i := t.images[e.Config]; e.Config != "" && i != nil {
		return i
	}
	if r := t.running[e.ID]; r != nil && e.Config == "" && t.images[r.imageKey] != nil {
		return t.images[r.imageKey] // who removed an image that runs took away what was known of it
	}
	if e.Digest != "" {
		for i := range t.byRoot[e.Digest] {
			if e.Config == "" || i.config == "" {
				return i
			}
		}
	}
	i, _ := t.byName.Peek(e.Image)
	if i != nil && (e.Config == "" && e.Digest == "" || i.hasOnlyName()) {
		return i
	}
	return nil
}

func (i *image) hasOnlyName() bool { return i.config == "" && i.digest == "" }

// rename has an image counted under another key.
func (t *Tally) rename(i *image, key string) {
	for _, r := range t.running {
		if r.imageKey == i.id {
			r.imageKey = key
		}
	}
	delete(t.images, i.id)
	i.id = key
	t.images[key] = i
}

// mergeDuplicates puts images together that an earlier release counted apart, as one of them was known by its name
// alone. The caller holds t.mu, or nobody else knows t.
func (t *Tally) mergeDuplicates() {
	for _, i := range t.list {
		last, _ := t.byName.Peek(i.name)
		if i.name != "" && (last == nil || last.hasOnlyName() || !i.hasOnlyName() && i.last > last.last) {
			t.byName.Set(i.name, i)
		}
	}
	kept := t.list[:0]
	for _, i := range t.list {
		same, _ := t.byName.Peek(i.name)
		if !i.hasOnlyName() || same == nil || same == i {
			kept = append(kept, i)
			continue
		}
		same.merge(i)
		t.rename(i, same.id) // with the containers that run
		t.images[same.id] = same
	}
	clear(t.list[len(kept):])
	t.list = kept
}

// merge adds what was counted of another one.
func (i *image) merge(other *image) {
	for w := range i.ran {
		i.ran[w] |= other.ran[w]
		i.bad[w] |= other.bad[w]
	}
	for class, n := range other.ends {
		if i.ends == nil {
			i.ends = map[runs.Class]int{}
		}
		i.ends[class] += n
	}
	i.last = max(i.last, other.last)
}
