package registry

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxReplaced limits the older attachments that one call of Attach deletes.
const maxReplaced = 100

// StoreAttachment stores content as an OCI artifact that refers to the manifest subject, like oras attach. The caller
// publishes it. name must be a repository of this node's author, such as "me/app". Older referrers of the same artifact
// type are deleted.
func (r *Registry) StoreAttachment(
	ctx context.Context, name string, subject image.Descriptor, artifactType string, content []byte,
) (digest.Digest, error) {
	repo, err := r.parseRepository(name)
	if err != nil || repo.owner != ownMine {
		return "", fmt.Errorf("%w: you cannot attach anything to the images of %s here", api.ErrNotYours, name)
	}
	lease := r.Blobs.NewLease()
	defer lease.Release() // protects the blobs until the repository references them
	adopted := map[digest.Digest]int64{}
	put := func(mediaType string, b []byte) (ocispec.Descriptor, error) {
		d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
		adopted[d.Digest] = d.Size
		lease.Add(d.Digest)
		return d, r.Blobs.Put(ctx, d.Digest, d.Size, bytes.NewReader(b))
	}
	layer, err := put(artifactType, content)
	if err != nil {
		return "", err
	}
	layer.Annotations = map[string]string{ocispec.AnnotationTitle: "image.proof"} // the file name for oras pull
	config, err := put(ocispec.MediaTypeEmptyJSON, ocispec.DescriptorEmptyJSON.Data)
	if err != nil {
		return "", err
	}
	b, err := json.Marshal(ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, ArtifactType: artifactType,
		Config: config, Layers: []ocispec.Descriptor{layer},
		Subject: &ocispec.Descriptor{MediaType: subject.MediaType, Digest: subject.Digest, Size: subject.Size},
	})
	if err != nil {
		return "", err
	}
	doc, err := image.Parse(ocispec.MediaTypeImageManifest, b)
	if err != nil {
		return "", err
	}
	manifest, err := put(ocispec.MediaTypeImageManifest, b)
	if err != nil {
		return "", err
	}
	delete(adopted, manifest.Digest)
	p := push{name: repo.name, mine: true, digest: manifest.Digest, size: manifest.Size, document: doc, adopted: adopted}
	if _, _, err := r.repositories.put(p); err != nil {
		return "", err
	}
	return manifest.Digest, r.replaceAttachments(repo.name, subject.Digest, artifactType, manifest.Digest)
}

// replaceAttachments deletes subject's referrers of the given artifact type, except the one with digest by.
func (r *Registry) replaceAttachments(name string, subject digest.Digest, artifactType string, by digest.Digest) error {
	old, _, err := r.repositories.referrers(name, subject, "", maxReplaced, artifactType)
	for _, m := range old {
		if err == nil && m.digest != by {
			_, err = r.repositories.remove(name, m.digest, true)
		}
	}
	return err
}
