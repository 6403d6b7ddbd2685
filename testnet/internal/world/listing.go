package world

import (
	"encoding/json"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// List pushes REPO:manifest, which lists the config and layers of img, and REPO:index, which lists its manifest. The
// repository gets none of img's bytes. List returns both names.
func (r *Registry) List(repo string, img *Image) []string { return r.ListWithSize(repo, img, -1) }

// ListWithSize is List with a wrong size for each digest, unless size is negative.
func (r *Registry) ListWithSize(repo string, img *Image, size int64) []string {
	m, err := parseManifest(r.w.blob(img.Root.Digest))
	r.w.must(err)
	m.Annotations = map[string]string{ocispec.AnnotationTitle: r.Name + "/" + repo}
	child := img.Root
	if size >= 0 {
		child.Size, m.Config.Size = size, size
		for i := range m.Layers {
			m.Layers[i].Size = size
		}
	}
	child.Platform = &ocispec.Platform{OS: "linux", Architecture: "amd64"}
	index := ocispec.Index{
		Versioned:   specs.Versioned{SchemaVersion: 2},
		MediaType:   ocispec.MediaTypeImageIndex,
		Manifests:   []ocispec.Descriptor{child},
		Annotations: m.Annotations,
	}
	return []string{r.pushDocument(repo+":manifest", m.Manifest), r.pushDocument(repo+":index", index)}
}

func (r *Registry) pushDocument(name string, document any) string {
	b, err := json.Marshal(document)
	r.w.must(err)
	d := digest.FromBytes(b)
	r.w.blobs.Store(d, b)
	r.update(name, func(repo *repository, tag string) { repo.tags[tag], repo.blobs[d] = d, int64(len(b)) })
	return r.Name + "/" + name
}
