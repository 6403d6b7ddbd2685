package transport

import (
	"errors"
	"fmt"
	"strings"

	"github.com/distribution/reference"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/image"
)

// refNameRegexp is the grammar of org.opencontainers.image.ref.name
// (https://github.com/opencontainers/image-spec/blob/v1.1.1/annotations.md).
var refNameRegexp = lazyregexp.New(`^[A-Za-z0-9]+(([-._:@+]|--)[A-Za-z0-9]+)*(/[A-Za-z0-9]+(([-._:@+]|--)[A-Za-z0-9]+)*)*$`)

// CheckRefName returns an error unless name is a valid NAME in skopeo's oci:DIR:NAME.
func CheckRefName(name string) error {
	if len(name) > 512 || !refNameRegexp().MatchString(name) {
		return fmt.Errorf("%w %.100q: a name in a layout is letters and digits, joined by one of -._:@+/", image.ErrBadReference, name)
	}
	return nil
}

// DockerName returns name as docker images shows it, with a tag: "debian:latest" for both debian and
// docker.io/library/debian.
func DockerName(name string) (string, error) {
	n, err := reference.ParseDockerRef(name)
	if err == nil {
		if _, ok := n.(reference.Tagged); !ok {
			err = errors.New("a digest cannot be used as a name")
		}
	}
	if err != nil {
		return "", fmt.Errorf("%w %.300q: %w", image.ErrBadReference, name, err)
	}
	return reference.FamiliarString(n), nil
}

// IsTagOf reports whether chosen is just the tag of name, such as "1" for "tiny:1". skopeo can find an image by its
// bare tag, but Docker would treat it as a repository.
func IsTagOf(name, chosen string) bool {
	n := nameAsSaved(name)
	return n.full != "" && n.ref == chosen
}

// imageName holds the two annotations that name an image in index.json. skopeo, podman and buildah use only ref;
// Docker and containerd prefer full. For app:1.0, docker save writes:
//
//	org.opencontainers.image.ref.name  1.0
//	io.containerd.image.name           docker.io/library/app:1.0
type imageName struct {
	ref, full string
	release   string // the value of image.AnnotationRelease
}

// givenTo returns n with the release mark of root. Without a name, an image cannot pass for another, so it needs no
// mark. Its index.json is then the one in its torrent.
func (n imageName) givenTo(root image.Descriptor) imageName {
	if n != (imageName{}) {
		n.release = root.Annotations[image.AnnotationRelease]
	}
	return n
}

// nameAsSaved names an image as docker save does.
func nameAsSaved(name string) imageName {
	n, err := reference.ParseDockerRef(name)
	if err != nil {
		return imageName{ref: name}
	}
	if t, ok := n.(reference.Tagged); ok {
		return imageName{ref: t.Tag(), full: n.String()}
	}
	return imageName{ref: name}
}

// nameAsChosen returns the index.json annotations for an image name that the user chose. The ref.name annotation,
// which skopeo reads, is name unchanged. The full name, which Docker reads, is set only if name has the form
// repository:tag.
func nameAsChosen(name string) imageName {
	n := imageName{ref: name}
	if i := strings.LastIndexByte(name, ':'); i > 0 {
		n.full = fullName(name)
	}
	return n
}

// nameInLayout returns the name in an index.json entry's annotations.
func nameInLayout(annotations map[string]string) imageName {
	n := imageName{ref: annotations[ocispec.AnnotationRefName], full: annotations[annotationName]}
	if n.full == "" {
		n.full = nameAsChosen(n.ref).full
	}
	return n
}

// same reports whether n and o are the same name, so that one entry would replace the other.
func (n imageName) same(o imageName) bool {
	if n.full != "" || o.full != "" {
		return n.full == o.full
	}
	return n.ref == o.ref
}

// short returns the familiar form of the name, such as "debian:12".
func (n imageName) short() string {
	r, err := reference.ParseDockerRef(n.full)
	if err != nil {
		return n.ref
	}
	return reference.FamiliarString(r)
}

// repoTags returns the RepoTags for manifest.json, or nil if n is not a valid Docker name.
func (n imageName) repoTags() []string {
	if n.full == "" {
		return nil
	}
	return []string{n.short()}
}

func (n imageName) annotations() map[string]string {
	a := map[string]string{}
	if n.ref != "" {
		a[ocispec.AnnotationRefName] = n.ref
	}
	if n.full != "" {
		a[annotationName] = n.full
	}
	if n.release != "" {
		a[image.AnnotationRelease] = n.release
	}
	if len(a) == 0 {
		return nil
	}
	return a
}
