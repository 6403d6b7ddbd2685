package watch

import (
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/reputation/runs"
)

const maxStoredNames = 16 << 10

// storedImages tracks which images an Engine had at the time of the event that is being recorded.
type storedImages struct {
	ids *lru.LRU[string, string] // image IDs by image name; "" if the ID is unknown

	listed   []*imageInfo // the Engine's image list, held back until the events before it are processed
	listedAt int64        // when the held-back image list was fetched, in Unix nanoseconds; 0 if there is none
}

func newStoredImages() storedImages {
	return storedImages{ids: lru.New[string, string](maxStoredNames)}
}

// advance replaces the tracked images with the image list in si.listed, if that was fetched before the event time at.
func (si *storedImages) advance(at int64) {
	if si.listedAt == 0 || at <= si.listedAt {
		return
	}
	si.ids.Clear()
	for _, p := range si.listed {
		si.addImage(p)
	}
	si.listed, si.listedAt = nil, 0
}

func (si *storedImages) add(name, id string) { si.ids.Set(canonicalName(name), digestOf(id)) }

func (si *storedImages) addImage(p *imageInfo) {
	for _, name := range slices.Concat(p.tags, p.digests) {
		si.add(name, p.id)
	}
}

// apply updates the tracked image names if e is a pull, tag, untag or delete of an image.
func (si *storedImages) apply(e *runs.Event) {
	if e.Kind != runs.Image {
		return
	}
	switch e.Action {
	case runs.Pull, runs.Tag:
		si.add(e.Name, e.ID)
	case runs.Untag:
		si.ids.Delete(canonicalName(e.Name))
	case runs.Delete:
		deleted := digestOf(e.ID)
		for name, id := range si.ids.All() {
			if id == deleted || id == "" {
				si.ids.Delete(name)
			}
		}
	}
}

// has reports whether the Engine has the image id under the name typed, which may omit the registry or namespace. An
// empty id matches any image.
func (si *storedImages) has(typed, id string) bool {
	byDigest := id != "" && strings.Contains(typed, "@")
	typed = canonicalName(typed)
	for name, stored := range si.ids.All() {
		if (id == "" || id == stored) && (byDigest || abbreviates(typed, name)) {
			return true
		}
	}
	return false
}

// fullName expands typed, a possibly abbreviated image name, to the first match in names. It returns typed if none
// matches.
func fullName(typed string, names []string) string {
	for _, name := range names {
		if abbreviates(canonicalName(typed), canonicalName(name)) {
			return name
		}
	}
	return typed
}

// abbreviates reports whether the canonical name short equals name, or is name without its registry or namespace.
func abbreviates(short, name string) bool {
	first, _, several := strings.Cut(short, "/")
	hasRegistry := several && strings.ContainsAny(first, ".:")
	return short == name || (!hasRegistry && strings.HasSuffix(name, "/"+short))
}

// canonicalName adds the default tag to name, and drops Docker Hub's optional "library". It adds no registry, because
// podman has no fixed default.
func canonicalName(name string) string {
	if repo, ok := strings.CutPrefix(name, "docker.io/library/"); ok {
		name = "docker.io/" + repo
	}
	if !strings.Contains(path.Base(name), ":") {
		name += ":latest"
	}
	return strings.TrimPrefix(name, "library/")
}
