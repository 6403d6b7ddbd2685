package registrykeeper

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
)

// LogTag is the tag of the author's log.
const LogTag = "log"

const (
	// manifestCopyTag is the tag of [ManifestCopy].
	manifestCopyTag = "log-manifest"
	layerType       = "application/vnd.dev.cosign.simplesigning.v1+json"
	// MaxReleaseLayers limits the layers under one tag of a release.
	MaxReleaseLayers = 128
)

// Repository returns the repository in which namespace keeps everything, as HOST/REPO.
func Repository(namespace string) string { return namespace + "/dockchain" }

// ReleaseTag returns the first tag of the release of the image root.
func ReleaseTag(root digest.Digest) string { return fmt.Sprintf("r-%.64s", root.Encoded()) }

// ReleaseImages returns the images that keep blobs, which belong to the release of the image root.
func ReleaseImages(root digest.Digest, blobs []api.KeptBlob) (all []api.KeptImage) {
	isListed := map[digest.Digest]bool{}
	var layers []api.KeptBlob
	for _, b := range blobs {
		if b.Size > 0 && !isListed[b.Digest] {
			layers = append(layers, b)
		}
		isListed[b.Digest] = true
	}
	for part := range slices.Chunk(layers, MaxReleaseLayers) {
		tag := ReleaseTag(root)
		if len(all) > 0 {
			tag = fmt.Sprint(tag, "-", len(all)+1)
		}
		all = append(all, newImage(tag, nil, part))
	}
	return all
}

// DocumentTag returns the tag of the document with the digest d.
func DocumentTag(d digest.Digest) string { return "d-" + d.Encoded() }

// DocumentImage returns the image that keeps a document.
func DocumentImage(document []byte) api.KeptImage {
	b := BlobOf(document)
	return newImage(DocumentTag(b.Digest), nil, []api.KeptBlob{b})
}

// ManifestCopy returns the image whose layer is the manifest of log. Push it before log, so that a reader who sees the
// new digest finds the blob.
func ManifestCopy(log api.KeptImage) api.KeptImage {
	return newImage(manifestCopyTag, nil, []api.KeptBlob{BlobOf(log.Manifest)})
}

// BlobOf returns a blob with the content data.
func BlobOf(data []byte) api.KeptBlob {
	return api.KeptBlob{Digest: digest.FromBytes(data), Size: int64(len(data)), Data: data}
}

// newImage returns an image whose layers are present, which the registry has already, and then added.
func newImage(tag string, present, added []api.KeptBlob) api.KeptImage {
	m := ocispec.Manifest{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest}
	config := ocispec.Image{Created: &time.Time{}, RootFS: ocispec.RootFS{Type: "layers"}}
	for _, b := range slices.Concat(present, added) {
		m.Layers = append(m.Layers, ocispec.Descriptor{MediaType: layerType, Digest: b.Digest, Size: b.Size})
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, b.Digest)
		config.History = append(config.History, ocispec.History{Created: config.Created})
	}
	encoded, _ := json.Marshal(config) // neither has a value that can fail
	blob := BlobOf(encoded)
	m.Config = ocispec.Descriptor{MediaType: ocispec.MediaTypeImageConfig, Digest: blob.Digest, Size: blob.Size}
	manifest, _ := json.Marshal(m)
	return api.KeptImage{Tag: tag, Manifest: manifest, Blobs: append(slices.Clip(added), blob)}
}
