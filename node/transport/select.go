package transport

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// annotationName holds the whole name in layouts of containerd and Docker,
// where the OCI annotation holds only the tag.
const annotationName = "io.containerd.image.name"

// maxNamesShown bounds the names listed in an error.
const maxNamesShown = 8

// sameName reports whether Docker treats a and b as equal, like debian and docker.io/library/debian:latest.
func sameName(a, b string) bool {
	return a == b || (fullName(a) != "" && fullName(a) == fullName(b))
}

// localName reports whether a is b with the prefix localhost/, which Podman gives to local images.
func localName(a, b string) bool { return sameName(a, "localhost/"+b) }

// listsName reports whether name is in a comma-separated list. BuildKit writes all names of an image into one
// annotation in that form.
func listsName(list, name string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(n string) bool { return sameName(n, name) })
}

// fullName expands the image name s to include its registry and tag. It returns "" if s is not a valid Docker name.
func fullName(s string) string {
	n, err := reference.ParseDockerRef(s)
	if err != nil {
		return ""
	}
	return n.String()
}

// positionName returns skopeo's name for the i-th image in a source, starting with "@0".
func positionName(i int) string { return "@" + strconv.Itoa(i) }

func isPosition(ref string) bool { return strings.HasPrefix(ref, "@") }

// entry is a selectable image in a source.
type entry struct {
	position int      // the image's index in the list in index.json or manifest.json
	id       string   // identifies the image; entries of the same image have the same id
	names    []string // the names by which a user can select the image; error messages show names[0]
}

// choose returns the index of the only image that matches ref: a name, a position, or "" for any. If that image has
// several entries, the first is used.
func choose(all []entry, ref string) (int, error) {
	for _, same := range []func(a, b string) bool{sameName, listsName, localName} {
		var found []int
		for i, e := range all {
			means := ref == "" || ref == positionName(e.position) || slices.ContainsFunc(e.names, func(n string) bool { return same(n, ref) })
			if means && !slices.ContainsFunc(found, func(j int) bool { return all[j].id == e.id }) {
				found = append(found, i)
			}
		}
		switch len(found) {
		case 0:
			continue
		case 1:
			return found[0], nil
		}
		return 0, &selectionError{err: api.ErrSeveralImages, ref: ref, names: choices(all, found)}
	}
	if len(all) == 0 {
		return 0, fmt.Errorf("the source is empty: %w", api.ErrNoSuchImage)
	}
	every := make([]int, len(all))
	for i := range all {
		every[i] = i
	}
	return 0, &selectionError{err: api.ErrNoSuchImage, ref: ref, names: choices(all, every)}
}

// choices returns an unambiguous name for each entry in found. It uses the position for missing or duplicate names.
func choices(all []entry, found []int) []string {
	var names []string
	for _, i := range found {
		name := positionName(all[i].position)
		if len(all[i].names) > 0 {
			name, _, _ = strings.Cut(all[i].names[0], ",")
		}
		if j := slices.Index(names, name); j >= 0 && all[found[j]].id != all[i].id {
			names[j], name = positionName(all[found[j]].position), positionName(all[i].position)
		}
		names = append(names, name)
	}
	return names
}

// selectionError reports that no single image matched, and lists names that the user can pass instead.
type selectionError struct {
	err   error
	ref   string
	from  string // prefix for each name, such as "oci:/tmp/layout:"
	names []string
}

func (e *selectionError) Unwrap() error { return e.err }

func (e *selectionError) Error() string {
	var has []string
	for i, name := range e.names {
		if i == maxNamesShown {
			has = append(has, fmt.Sprintf("and %d more", len(e.names)-i))
			break
		}
		has = append(has, quoteIfNeeded(e.from+name))
	}
	text := "choose one of "
	if e.ref != "" {
		text = fmt.Sprintf("%.100q is not one of ", e.ref)
		if e.err == api.ErrSeveralImages {
			text = fmt.Sprintf("%.100q could be any of ", e.ref)
		}
	}
	return e.err.Error() + ": " + text + strings.Join(has, ", ")
}

// quoteIfNeeded quotes s if it cannot be pasted into a shell as it is.
func quoteIfNeeded(s string) string {
	odd := func(r rune) bool { return !unicode.IsPrint(r) || strings.ContainsRune(" \"'`\\$&;<>|*?()", r) }
	if len(s) < 1000 && !strings.ContainsFunc(s, odd) {
		return s
	}
	return fmt.Sprintf("%.1000q", s)
}

// selectRoot returns the index.json entry that matches ref: a name, tag, digest or position. An empty ref selects the
// only image. Other entries count only if no image matches, because hauler gives a signature its image's name.
func (l *Layout) selectRoot(ref string) (image.Descriptor, error) {
	var all []int
	for i, d := range l.entries {
		if d.Digest == digest.Digest(ref) {
			return d, nil
		}
		all = append(all, i)
	}
	images := slices.DeleteFunc(slices.Clone(l.images), func(i int) bool { return isSecondary(l.entries[i]) })
	root, err := l.selectAmong(images, ref)
	if errors.Is(err, api.ErrNoSuchImage) {
		return l.selectAmong(all, ref)
	}
	return root, err
}

func (l *Layout) selectAmong(positions []int, ref string) (image.Descriptor, error) {
	var entries []entry
	for _, i := range positions {
		d := l.entries[i]
		e := entry{position: i, id: d.Digest.String()}
		for _, key := range []string{annotationName, ocispec.AnnotationRefName} {
			if s := d.Annotations[key]; s != "" {
				e.names = append(e.names, s)
			}
		}
		entries = append(entries, e)
	}
	i, err := choose(entries, ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	return l.entries[entries[i].position], nil
}

// isSecondary reports whether the entry d is an attestation, or an artifact without a name. Users rarely mean those.
func isSecondary(d image.Descriptor) bool {
	isArtifact := d.ArtifactType != "" && !isImageConfig(d.ArtifactType)
	return isAttestation(d) || (isArtifact && entryName(d) == "")
}

// selectItem picks the image of a manifest.json that ref means, or the only one.
func selectItem(items []archiveItem, ref string) (archiveItem, error) {
	var entries []entry
	for i, it := range items {
		if ref != "" && it.configDigest() == digest.Digest(ref) {
			return it, nil
		}
		entries = append(entries, entry{position: i, id: it.Config, names: it.RepoTags})
	}
	i, err := choose(entries, ref)
	if err != nil {
		return archiveItem{}, err
	}
	return items[i], nil
}
