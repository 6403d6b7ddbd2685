package image

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// Role is the part a blob plays in its image.
type Role string

// Roles of blobs. Any blob that is not an index, a manifest or a config counts as a layer.
const (
	RoleIndex    Role = "index"
	RoleManifest Role = "manifest"
	RoleConfig   Role = "config"
	RoleLayer    Role = "layer"
)

// Blob is one distinct blob of an image. It has the first descriptor found, without URLs (which are never followed)
// and embedded data.
type Blob struct {
	Descriptor
	Role Role
}

// Image lists an image's blobs, platforms and metadata, as found by [Walk].
type Image struct {
	Root        Descriptor         // top-level manifest or index: only its bare media type, digest and size
	Blobs       []Blob             // the image's distinct blobs, depth first, starting with the root
	Platforms   []ocispec.Platform // distinct platforms of the manifests, in order, ignoring attestations
	Labels      map[string]string  // labels from the config of the first manifest that is no attestation
	Annotations map[string]string  // the first image manifest's annotations, overridden by the root's
	Created     *time.Time         // creation time from the config of the first image manifest
	Foreign     []Descriptor       // distinct layers that are not in Blobs, since they may not be distributed
}

// Size returns the total size of the image's distinct blobs, in bytes.
func (img *Image) Size() int64 {
	var n int64
	for _, b := range img.Blobs {
		n += b.Size
	}
	return n
}

// Layers returns the number of distinct layers.
func (img *Image) Layers() int {
	n := 0
	for _, b := range img.Blobs {
		if b.Role == RoleLayer {
			n++
		}
	}
	return n
}

// Walk reads an image from its root, within this package's limits, verifying each document's size and digest. Labels
// come from the "first image": the first manifest in walk order that is not an attestation. The result therefore does
// not depend on the machine.
func Walk(ctx context.Context, root Descriptor, get Getter) (*Image, error) {
	root = Descriptor{MediaType: baseMediaType(root.MediaType), Digest: root.Digest, Size: root.Size}
	w := &walker{
		reader:    reader{get: get},
		img:       Image{Root: root},
		sizes:     map[digest.Digest]int64{},
		done:      map[visit]bool{},
		platforms: map[string]bool{},
		foreign:   map[digest.Digest]bool{},
	}
	if err := w.walk(ctx, root, 1, false); err != nil {
		return nil, fmt.Errorf("walking image %s: %w", root.Digest, err)
	}
	return &w.img, nil
}

// visit identifies a visited document. The same digest under another media type is parsed again.
type visit struct {
	digest    digest.Digest
	mediaType string
}

type walker struct {
	reader
	img       Image
	total     int64 // total size in bytes of the blobs found so far
	sizes     map[digest.Digest]int64
	done      map[visit]bool
	platforms map[string]bool
	foreign   map[digest.Digest]bool
	described bool
}

// walk adds the manifest or index d and its descendants to the resulting Image. depth is 1 for the root. If
// attestation is true, d describes a build (provenance or SBOM), and contributes blobs but no platforms or labels.
func (w *walker) walk(ctx context.Context, d Descriptor, depth int, attestation bool) error {
	v := visit{d.Digest, d.MediaType}
	if w.done[v] {
		if IsManifest(d.MediaType) && !attestation && d.Platform != nil {
			w.addPlatform(*d.Platform) // one manifest may serve several platforms
		}
		return w.add(d, "") // only compares the size
	}
	if depth > MaxDepth {
		return fmt.Errorf("%w: indexes nested deeper than %d", ErrTooLarge, MaxDepth)
	}
	doc, err := w.open(ctx, d)
	if err != nil {
		return err
	}
	w.done[v] = true
	if depth == 1 {
		w.img.Annotations = maps.Clone(doc.Annotations)
	}
	if doc.Kind == KindManifest {
		return w.walkManifest(ctx, d, doc, attestation)
	}
	if err := w.add(d, RoleIndex); err != nil {
		return err
	}
	for _, child := range doc.Manifests {
		if isDocument(child.MediaType) {
			err = w.walk(ctx, child, depth+1, attestation || IsAttestation(child))
		} else {
			err = w.add(child, RoleLayer) // build caches list layers in an index
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) walkManifest(ctx context.Context, d Descriptor, doc *Document, attestation bool) error {
	if err := w.add(d, RoleManifest); err != nil {
		return err
	}
	if err := w.add(*doc.Config, RoleConfig); err != nil {
		return err
	}
	for _, layer := range doc.Layers {
		if err := w.add(layer, RoleLayer); err != nil {
			return err
		}
	}
	if attestation {
		return nil
	}
	return w.describe(ctx, d, doc)
}

// describe records a manifest's platform. For the first manifest, it also records labels, annotations and creation
// time.
func (w *walker) describe(ctx context.Context, d Descriptor, doc *Document) error {
	if w.described && d.Platform != nil {
		w.addPlatform(*d.Platform)
		return nil
	}
	c, err := w.config(ctx, *doc.Config)
	if err != nil {
		return err
	}
	if d.Platform != nil {
		c.platform = *d.Platform
	}
	w.addPlatform(c.platform)
	if !w.described {
		w.described = true
		w.img.Labels, w.img.Created = c.labels, c.created
		w.inherit(doc.Annotations)
	}
	return nil
}

func (w *walker) addPlatform(p ocispec.Platform) {
	p = normalize(p)
	if name := FormatPlatform(p); isPlatform(p) && !w.platforms[name] {
		w.platforms[name] = true
		w.img.Platforms = append(w.img.Platforms, p)
	}
}

// inherit copies a manifest's annotations to the resulting Image, except for keys that the top-level index or manifest
// has already set.
func (w *walker) inherit(annotations map[string]string) {
	for k, v := range annotations {
		if _, ok := w.img.Annotations[k]; ok {
			continue
		}
		if w.img.Annotations == nil {
			w.img.Annotations = map[string]string{}
		}
		w.img.Annotations[k] = v
	}
}

// add appends a blob unless it is there already or may not be distributed.
func (w *walker) add(d Descriptor, role Role) error {
	if role == RoleLayer && IsForeign(d.MediaType) {
		w.addForeign(d)
		return nil
	}
	if size, ok := w.sizes[d.Digest]; ok {
		if size != d.Size {
			return badManifest("%s has both %d and %d bytes", d.Digest, size, d.Size)
		}
		return nil
	}
	if len(w.img.Blobs) == MaxBlobs {
		return fmt.Errorf("%w: more than %d blobs", ErrTooLarge, MaxBlobs)
	}
	if w.total += d.Size; w.total > MaxSize {
		return fmt.Errorf("%w: more than %d bytes", ErrTooLarge, int64(MaxSize))
	}
	w.sizes[d.Digest] = d.Size
	d.URLs, d.Data = nil, nil
	w.img.Blobs = append(w.img.Blobs, Blob{Descriptor: d, Role: role})
	return nil
}

func (w *walker) addForeign(d Descriptor) {
	if len(w.foreign) < MaxBlobs && !w.foreign[d.Digest] {
		w.foreign[d.Digest] = true
		w.img.Foreign = append(w.img.Foreign, Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size, URLs: d.URLs})
	}
}
