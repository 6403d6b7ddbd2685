package tally

import (
	"slices"
	"strings"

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

// maxAliases limits the references that are kept for an image beside its name.
const maxAliases = 8

// addName records that a container was created from ref. The image's ID does not replace a name.
func (i *image) addName(ref string) {
	if i.name == "" || i.name == ref {
		i.name = ref
		return
	}
	i.aliases = slices.DeleteFunc(i.aliases, func(alias string) bool { return alias == ref })
	if !i.hasID(ref) {
		i.name, ref = ref, i.name
	}
	i.aliases = append(i.aliases, ref)
	i.aliases = i.aliases[max(0, len(i.aliases)-maxAliases):]
}

// hasID reports whether one of the image's digests starts with prefix, in which "sha256:" is optional.
func (i *image) hasID(prefix string) bool {
	return strings.HasPrefix(hexOf(i.digest), hexOf(prefix)) || strings.HasPrefix(hexOf(i.config), hexOf(prefix))
}

func hexOf(id string) string { return strings.TrimPrefix(id, "sha256:") }
