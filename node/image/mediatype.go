package image

import (
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// Media types of Docker's schema 2; the OCI ones are in image-spec.
const (
	MediaTypeDockerManifest = "application/vnd.docker.distribution.manifest.v2+json"
	MediaTypeDockerList     = "application/vnd.docker.distribution.manifest.list.v2+json"
	MediaTypeDockerConfig   = "application/vnd.docker.container.image.v1+json"
	MediaTypeDockerLayer    = "application/vnd.docker.image.rootfs.diff.tar.gzip"
)

// maxMediaType is the maximum length in bytes of a media type, including its parameters.
const maxMediaType = 512

// mediaTypeRegexp matches a media type. As in RFC 6838, section 4.2, that is type "/" subtype, of at most 127
// characters each. Parameters may follow as in RFC 9110, such as ";version=0.2" in attestations.
var mediaTypeRegexp = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9!#$&^_.+-]{0,126}/[A-Za-z0-9][A-Za-z0-9!#$&^_.+-]{0,126}` +
	"( ?; ?([A-Za-z0-9!#$%&'*+.^_`|~-]+=([A-Za-z0-9!#$%&'*+.^_`|~:/-]+|\"[ !#-\\[\\]-~]*\"))?)*$")

func isMediaType(s string) bool {
	switch s { // the regular expression is slow, and nearly every descriptor has one of these
	case ocispec.MediaTypeImageIndex, ocispec.MediaTypeImageManifest, ocispec.MediaTypeImageConfig,
		ocispec.MediaTypeImageLayer, ocispec.MediaTypeImageLayerGzip, ocispec.MediaTypeImageLayerZstd,
		MediaTypeDockerList, MediaTypeDockerManifest, MediaTypeDockerConfig, MediaTypeDockerLayer:
		return true
	}
	return len(s) <= maxMediaType && mediaTypeRegexp().MatchString(s)
}

// baseMediaType returns mediaType in lower case and without parameters, for comparison.
func baseMediaType(mediaType string) string {
	s, _, _ := strings.Cut(mediaType, ";")
	return strings.ToLower(strings.TrimSpace(s))
}

// IsManifest reports whether a media type is that of an image manifest.
func IsManifest(mediaType string) bool {
	switch baseMediaType(mediaType) {
	case ocispec.MediaTypeImageManifest, MediaTypeDockerManifest:
		return true
	}
	return false
}

// IsIndex reports whether a media type is that of an index or manifest list.
func IsIndex(mediaType string) bool {
	switch baseMediaType(mediaType) {
	case ocispec.MediaTypeImageIndex, MediaTypeDockerList:
		return true
	}
	return false
}

// IsLayer reports whether mediaType is that of a file system layer.
func IsLayer(mediaType string) bool {
	m := baseMediaType(mediaType)
	return strings.HasPrefix(m, "application/vnd.oci.image.layer.") || strings.HasPrefix(m, "application/vnd.docker.image.rootfs.")
}

// IsForeign reports whether a media type is that of a non-distributable
// layer: never fetched, never served, its urls never followed.
func IsForeign(mediaType string) bool {
	switch baseMediaType(mediaType) {
	case "application/vnd.oci.image.layer.nondistributable.v1.tar",
		"application/vnd.oci.image.layer.nondistributable.v1.tar+gzip",
		"application/vnd.oci.image.layer.nondistributable.v1.tar+zstd",
		"application/vnd.docker.image.rootfs.foreign.diff.tar",
		"application/vnd.docker.image.rootfs.foreign.diff.tar.gzip",
		"application/vnd.docker.image.rootfs.foreign.diff.tar.zstd":
		return true
	}
	return false
}

// isConfig reports whether a media type is that of an image's config, which
// has a platform and labels; the config of an artifact may be anything.
func isConfig(mediaType string) bool {
	switch baseMediaType(mediaType) {
	case ocispec.MediaTypeImageConfig, MediaTypeDockerConfig:
		return true
	}
	return false
}

// isSchema1 reports whether mediaType is that of a schema 1 manifest, from Docker before 1.10.
func isSchema1(mediaType string) bool {
	return strings.HasPrefix(baseMediaType(mediaType), "application/vnd.docker.distribution.manifest.v1+")
}

// IsBuildCache reports whether doc describes a BuildKit build cache instead of an image. Such a cache can contain
// every stage of a build, including its source files.
func IsBuildCache(doc *Document) bool {
	isCache := func(d Descriptor) bool {
		return strings.HasPrefix(baseMediaType(d.MediaType), "application/vnd.buildkit.cacheconfig.")
	}
	return (doc.Config != nil && isCache(*doc.Config)) || slices.ContainsFunc(doc.Layers, isCache) || slices.ContainsFunc(doc.Manifests, isCache)
}

func isDocument(mediaType string) bool { return IsManifest(mediaType) || IsIndex(mediaType) }
