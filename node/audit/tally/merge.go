package tally

import "github.com/dockchains/dockchain/reputation/runs"

// Docker does not always identify an image fully. For a container that was removed immediately, only the image name is
// known; with the containerd store, only the manifest digest. This file matches such partial identities to one record.

// find returns the record for e's image, or nil if there is none. The caller holds t.mu.
func (t *Tally) find(e runs.Event) *image {
	if i := t.images[e.Config]; e.Config != "" && i != nil {
		return i
	}
	if r := t.running[e.ID]; r != nil && e.Config == "" && t.images[r.imageKey] != nil {
		return t.images[r.imageKey] // deleting a running container's image also deletes its digests
	}
	if e.Digest != "" {
		for i := range t.byRoot[e.Digest] {
			if e.Config == "" || i.config == "" {
				return i
			}
		}
	}
	i, _ := t.byName.Peek(e.Image)
	if i != nil && ((e.Config == "" && e.Digest == "") || i.hasOnlyName()) {
		return i
	}
	return nil
}

func (i *image) hasOnlyName() bool { return i.config == "" && i.digest == "" }

// rename changes i's key in t.images, and updates the running containers that refer to the old key.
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

// mergeDuplicates merges the statistics of each image that is known only by name into those of the image with that
// name and a digest. Older versions counted them separately. The caller holds t.mu or has exclusive access.
func (t *Tally) mergeDuplicates() {
	for _, i := range t.list {
		last, _ := t.byName.Peek(i.name)
		if i.name != "" && (last == nil || last.hasOnlyName() || (!i.hasOnlyName() && i.last > last.last)) {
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
		t.rename(i, same.id) // also repoints the running containers
		t.images[same.id] = same
	}
	clear(t.list[len(kept):])
	t.list = kept
}

// merge adds other's statistics to i.
func (i *image) merge(other *image) {
	i.ran, i.bad = i.ran.or(other.ran), i.bad.or(other.bad)
	for class, n := range other.ends {
		if i.ends == nil {
			i.ends = map[runs.Class]int{}
		}
		i.ends[class] += n
	}
	i.last = max(i.last, other.last)
}
