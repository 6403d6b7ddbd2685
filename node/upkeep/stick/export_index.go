package stick

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// containerdName is the annotation by which Docker and containerd name an image.
	containerdName = "io.containerd.image.name"
	// ownEntry marks the entries of index.json that dockchain.json describes. If that file is lost, they must not pass
	// for a foreign layout: a release would get a registry's name, and a private image would lose its mark.
	ownEntry = "com.github.dockchains.stick"
)

func isOwnEntry(d image.Descriptor) bool { return d.Annotations[ownEntry] != "" }

func isMetadata(d image.Descriptor) bool {
	return image.IsManifest(d.MediaType) || d.MediaType == ocispec.MediaTypeImageConfig || d.MediaType == image.MediaTypeDockerConfig
}

// indexOf returns the entries of index.json for the whole images among all, and the manifest that Docker should load
// for each image. Only images have names. ctr unpacks every named entry, and stops at a signature or chart.
func (e *export) indexOf(ctx context.Context, all []Image) (entries []image.Descriptor, runnable map[digest.Digest]image.Descriptor) {
	runnable = map[digest.Digest]image.Descriptor{}
	add := func(d image.Descriptor, annotations map[string]string) {
		d = plain(d)
		maps.DeleteFunc(annotations, func(_, value string) bool { return value == "" })
		d.Annotations = annotations
		d.Annotations[ownEntry] = "1"
		entries = append(entries, d)
	}
	addArtifact := func(d image.Descriptor, tag string) {
		add(d, map[string]string{image.AnnotationTag: tag})
		if doc, err := e.readDocument(ctx, d); err == nil {
			entries[len(entries)-1].ArtifactType = artifactTypeOf(doc)
		}
	}
	for _, img := range all {
		switch isList := !strings.Contains(img.Tag, "."); {
		case !img.isWhole():
			continue
		case img.isBeside() && isList:
			for _, referrer := range e.deps.Pulled.ListedBy(img.Root) {
				addArtifact(referrer, "")
			}
		case img.isBeside(), img.Artifact:
			addArtifact(img.Root, img.Tag)
		case img.isRelease():
			tag, name := e.releaseNames(ctx, img)
			add(img.Root, map[string]string{ocispec.AnnotationRefName: tag, containerdName: name, image.AnnotationRelease: "1"})
			runnable[img.Root.Digest] = img.Root
		default:
			add(img.Root, map[string]string{ocispec.AnnotationRefName: img.Tag, containerdName: img.name()})
			if manifests, _ := e.platformsOf(ctx, img); len(manifests) > 0 {
				runnable[img.Root.Digest] = manifests[0]
			}
		}
		for _, a := range img.Attachments {
			addArtifact(a.Root, a.Tag)
		}
	}
	return entries, runnable
}

// releaseNames returns the tag and the name under which Docker and containerd load a release, as in a plain export. One
// that was named by digest, and whose tag has moved on, gets only its digest.
func (e *export) releaseNames(ctx context.Context, img Image) (tag, name string) {
	c, err := e.findRelease(ctx, img)
	if err != nil {
		return "", ""
	}
	named, err := reference.ParseDockerRef(c.LocalName())
	if err != nil {
		return "", ""
	}
	if img.Label != "" && !e.isCurrent(ctx, img) {
		return "", named.Name() + "@" + img.Root.Digest.String()
	}
	return img.Tag, named.String()
}

func artifactTypeOf(doc *image.Document) string {
	if doc.ArtifactType == "" && doc.Config != nil {
		return doc.Config.MediaType
	}
	return doc.ArtifactType
}

// isRefused reports whether img is a release that this node knows to be invalid, as after a revocation.
func (s *Service) isRefused(ctx context.Context, img Image) bool {
	if !img.isRelease() {
		return false
	}
	_, err := s.findRelease(ctx, img)
	_, isRejected := errors.AsType[*api.RejectedError](err)
	return isRejected
}

// carriedLayers holds the blobs of an earlier stick, by those who may leave them out.
type carriedLayers map[carriedLayer]bool

// A carriedLayer may be left out of the images in scope. The site opens it to no others without its bytes.
type carriedLayer struct {
	scope  string
	digest digest.Digest
}

// The scopes that are no repository.
const (
	allReleases = "releases"
	allUpstream = "registries"
)

// carriedLayers returns the blobs of an earlier stick. The site may have dropped those of a release that was revoked.
// Leaving out those that are present on this stick would save nothing.
func (e *export) carriedLayers(ctx context.Context, since, present Contents) carriedLayers {
	carried, isPresent := carriedLayers{}, map[digest.Digest]bool{}
	for _, d := range blobsOf(present.Images) {
		isPresent[d.Digest] = true
	}
	for _, img := range since.Images {
		scope := allUpstream
		switch {
		case e.isRefused(ctx, img):
			continue
		case img.isRelease():
			scope = allReleases
		case img.Private:
			scope = img.Repo
		}
		for _, b := range img.Blobs {
			carried[carriedLayer{scope, b.Digest}] = !isPresent[b.Digest]
		}
	}
	return carried
}

// omitFrom marks the layers of img that the site has already. Attachments always travel whole.
func (c carriedLayers) omitFrom(img *Image) {
	scopes := []string{allUpstream, img.Repo}
	if img.isRelease() {
		scopes = []string{allReleases}
	}
	for i, b := range img.Blobs {
		isCarried := slices.ContainsFunc(scopes, func(scope string) bool { return c[carriedLayer{scope, b.Digest}] })
		img.Blobs[i].Omitted = b.isLayer && isCarried
	}
}
