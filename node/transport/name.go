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

// refNameRegexp is that of org.opencontainers.image.ref.name
// (https://github.com/opencontainers/image-spec/blob/v1.1.1/annotations.md).
var refNameRegexp = lazyregexp.New(`^[A-Za-z0-9]+(([-._:@+]|--)[A-Za-z0-9]+)*(/[A-Za-z0-9]+(([-._:@+]|--)[A-Za-z0-9]+)*)*$`)

// CheckRefName refuses what skopeo could not name: oci:DIR:NAME.
func CheckRefName(name string) error {
	if len(name) > 512 || !refNameRegexp().MatchString(name) {
		return fmt.Errorf("%w %.100q: a name in a layout is letters and digits, joined by one of -._:@+/", image.ErrBadReference, name)
	}
	return nil
}

// DockerName is a name as docker images shows it, with its tag: "debian:latest" for debian
// and for docker.io/library/debian.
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

// IsTagOf tells whether what somebody chose as a name is the tag that the image has already:
// 1 for tiny:1. skopeo finds it by that, and Docker would take it for a repository.
func IsTagOf(name, chosen string) bool {
	n := nameAsSaved(name)
	return n.full != "" && n.ref == chosen
}

// imageName is what an image is called in an index.json, by the two annotations that
// there are for it. skopeo, podman and buildah look at ref alone, Docker and
// containerd at full where it is there. For app:1.0 docker save writes
//
//	org.opencontainers.image.ref.name  1.0
//	io.containerd.image.name           docker.io/library/app:1.0
type imageName struct{ ref, full string }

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

// nameAsChosen has the name as somebody chose it, which skopeo finds by just that. It is
// one for Docker, too, if it has a tag: "1.0" alone is no repository.
func nameAsChosen(name string) imageName {
	n := imageName{ref: name}
	if i := strings.LastIndexByte(name, ':'); i > 0 {
		n.full = fullName(name)
	}
	return n
}

// nameInLayout is how an image of a layout is called.
func nameInLayout(annotations map[string]string) imageName {
	n := imageName{ref: annotations[ocispec.AnnotationRefName], full: annotations[annotationName]}
	if n.full == "" {
		n.full = nameAsChosen(n.ref).full
	}
	return n
}

// same tells whether both are the name of one image, so that one replaces the other.
func (n imageName) same(o imageName) bool {
	if n.full != "" || o.full != "" {
		return n.full == o.full
	}
	return n.ref == o.ref
}

// short is the name with its repository, as people write it.
func (n imageName) short() string {
	r, err := reference.ParseDockerRef(n.full)
	if err != nil {
		return n.ref
	}
	return reference.FamiliarString(r)
}

// repoTags are the names that docker load goes by; none where it is no name for Docker.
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
	if len(a) == 0 {
		return nil
	}
	return a
}
