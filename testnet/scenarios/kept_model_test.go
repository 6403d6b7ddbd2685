//go:build long

package scenarios

import (
	"maps"
	"slices"
	"strings"
)

// This file models which images a node keeps, as docs/storage.md and docs/air-gap.md describe it. It uses no code of
// the product. Images are numbers.

type modelPin struct {
	name  string
	image int
}

type keptModel struct {
	tags    map[string]int // the valid tags of the author and of the registry
	seen    map[string]int // the registry's tags, as the node last saw them
	pins    map[modelPin]bool
	follows map[string]int
	own     map[string]int // the node's releases that are not revoked
	pushed  map[int]bool

	imported map[modelPin]bool // the pins that an import has made or confirmed
}

func newKeptModel() *keptModel {
	return &keptModel{
		tags: map[string]int{}, seen: map[string]int{}, pins: map[modelPin]bool{},
		follows: map[string]int{}, own: map[string]int{}, pushed: map[int]bool{}, imported: map[modelPin]bool{},
	}
}

func (m *keptModel) moveTag(name string, image int) {
	m.tags[name] = image
	if _, ok := m.follows[name]; ok {
		m.follow(name)
	}
}

func (m *keptModel) follow(name string) {
	m.follows[name] = m.tags[name]
	m.seen[name] = m.tags[name]
}

func (m *keptModel) pin(name string) {
	m.pins[modelPin{name, m.tags[name]}] = true
	m.seen[name] = m.tags[name]
}

// importMoved pins a registry's tag, and unpins the image that the tag had before.
func (m *keptModel) importMoved(name string) {
	if before, ok := m.seen[name]; ok {
		m.dropPins(func(p modelPin) bool { return p == modelPin{name, before} })
	}
	m.pin(name)
}

// importRelease pins an author's tag, and takes that name from the pins of other images. An image keeps its only name
// while another tag of the repository points to it.
func (m *keptModel) importRelease(name string) {
	repo, _, _ := strings.Cut(name, ":")
	m.dropPins(func(p modelPin) bool {
		isOnly, hasTag := !hasImage(m.follows, p.image), false
		for other := range m.pins {
			isOnly = isOnly && (other.image != p.image || other == p)
		}
		for tag, image := range m.tags {
			hasTag = hasTag || (image == p.image && strings.HasPrefix(tag, repo+":"))
		}
		return p.name == name && p.image != m.tags[name] && !(isOnly && hasTag)
	})
	m.pin(name)
}

func (m *keptModel) unpin(name string) {
	delete(m.follows, name)
	m.dropPins(func(p modelPin) bool { return p.name == name })
}

func (m *keptModel) unpinImage(image int) {
	m.dropPins(func(p modelPin) bool { return p.image == image })
}

func (m *keptModel) dropPins(match func(modelPin) bool) {
	for p := range m.pins {
		if match(p) {
			delete(m.pins, p)
			delete(m.imported, p)
		}
	}
}

// names returns everything that can be unpinned, sorted.
func (m *keptModel) names() []string {
	names := slices.Collect(maps.Keys(m.follows))
	for p := range m.pins {
		names = append(names, p.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func hasImage(names map[string]int, image int) bool {
	return slices.Contains(slices.Collect(maps.Values(names)), image)
}

func (m *keptModel) isPinned(image int) bool {
	for p := range m.pins {
		if p.image == image {
			return true
		}
	}
	return hasImage(m.follows, image)
}

// keeps reports whether image must be on the node. Every other image must be evictable.
func (m *keptModel) keeps(image int) bool {
	return m.isPinned(image) || m.pushed[image] || hasImage(m.own, image)
}

// isOnlyCopy reports whether image may exist nowhere else, so that a default backup must include it.
func (m *keptModel) isOnlyCopy(image int) bool {
	for p := range m.imported {
		if p.image == image {
			return true
		}
	}
	return m.pushed[image] || hasImage(m.own, image)
}
