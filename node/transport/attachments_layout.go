package transport

import (
	"context"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// layoutAttachments finds attachments in an OCI layout: manifests with a subject (as oras writes them), entries of
// cosign save, and cosign tags.
type layoutAttachments struct {
	tree
	root      digest.Digest // digest of the image's top manifest or index
	entries   []image.Descriptor
	bySubject map[digest.Digest][]image.Descriptor // attachments, by the digest they refer to
}

// cosignKinds maps the "kind" annotations of cosign save to tag suffixes.
var cosignKinds = map[string]string{
	"dev.cosignproject.cosign/sigs": ".sig",
	"dev.cosignproject.cosign/atts": ".att",
}

// isAttachment reports whether an index.json entry is an attachment rather than an image. oras lists attachments with
// an artifact type and no name.
func isAttachment(d image.Descriptor) bool {
	switch name := d.Annotations[ocispec.AnnotationRefName]; {
	case cosignKinds[d.Annotations["kind"]] != "", image.IsBesideTag(name):
		return true
	case name != "", d.ArtifactType == "", d.ArtifactType == ocispec.MediaTypeImageConfig, d.ArtifactType == image.MediaTypeDockerConfig:
		return false // it may be an image
	}
	return true
}

// withoutChildren returns the index.json entries in all, changed so that the platforms of a multi-platform image do
// not look like separate images. oras lists both an index and its child manifests there. Each unnamed child is
// replaced by its index rather than removed, so that references by position, such as "@1", stay valid.
func withoutChildren(ctx context.Context, t tree, all []image.Descriptor) []image.Descriptor {
	part := map[digest.Digest]image.Descriptor{}
	for _, d := range all {
		if !image.IsIndex(d.MediaType) || isAttachment(d) {
			continue
		}
		b, err := treeGetter(t)(ctx, d)
		if err != nil {
			continue // reported if this index is selected
		}
		if doc, err := image.Parse(d.MediaType, b); err == nil {
			for _, child := range doc.Manifests {
				part[child.Digest] = d
			}
		}
	}
	all = slices.Clone(all)
	for i, d := range all {
		if whole, is := part[d.Digest]; is && d.Annotations[ocispec.AnnotationRefName]+d.Annotations[annotationName] == "" {
			all[i] = whole
		}
	}
	return all
}

func newLayoutAttachments(ctx context.Context, t tree, root digest.Digest) (*layoutAttachments, error) {
	entries, err := readIndex(t)
	if err != nil {
		return nil, err
	}
	l := &layoutAttachments{tree: t, root: root, entries: entries, bySubject: map[digest.Digest][]image.Descriptor{}}
	for _, d := range entries {
		if !image.IsManifest(d.MediaType) && !image.IsIndex(d.MediaType) {
			continue
		}
		b, err := treeGetter(t)(ctx, d)
		if isAbsent(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		doc, err := image.Parse(d.MediaType, b)
		if err != nil || doc.Subject == nil {
			continue // an image
		}
		d = image.Descriptor{MediaType: doc.MediaType, Digest: d.Digest, Size: d.Size, ArtifactType: doc.ArtifactType, Annotations: doc.Annotations}
		if d.ArtifactType == "" && doc.Config != nil {
			d.ArtifactType = doc.Config.MediaType
		}
		l.bySubject[doc.Subject.Digest] = append(l.bySubject[doc.Subject.Digest], d)
	}
	return l, nil
}

func (l *layoutAttachments) attachments(_ context.Context, subject digest.Digest) (Attached, error) {
	b := Attached{Referrers: l.bySubject[subject], Tagged: map[string]image.Descriptor{}}
	tag := image.ReferrersTag(subject)
	for _, d := range l.entries {
		plain := image.Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size}
		if end := cosignKinds[d.Annotations["kind"]]; end != "" && subject == l.root {
			b.Tagged[tag+end] = plain
		}
		for _, end := range cosignTags {
			if d.Annotations[ocispec.AnnotationRefName] == tag+end {
				b.Tagged[tag+end] = plain
			}
		}
	}
	return b, nil
}

func (l *layoutAttachments) walk(ctx context.Context, d image.Descriptor) (*image.Image, error) {
	return walkPresent(ctx, l.tree, d)
}

func (l *layoutAttachments) open(_ context.Context, d image.Descriptor) (io.ReadCloser, error) {
	return l.tree.open(blobPath(d.Digest))
}

// AttachLayout copies the attachments of root, an image read from path by ReadLayout or ReadArchive, and calls attach
// for them. It does nothing if path cannot be read twice, such as a pipe.
func AttachLayout(ctx context.Context, path string, root image.Descriptor, dst Blobs, attach Attach) error {
	fi, err := DiskOf(ctx).Stat(ctx, path)
	if err != nil || (!fi.IsDir() && !fi.Mode().IsRegular()) {
		return err
	}
	if dir, ok := LayoutOf(path); ok && !fi.IsDir() {
		path = dir
	}
	t, done, err := openTree(ctx, path, dst)
	if err != nil {
		return err
	}
	defer done()
	if ok, err := exists(t, layoutFile); !ok || err != nil {
		return err
	}
	img, err := image.Walk(ctx, root, Documents(dst))
	if err != nil {
		return err
	}
	l, err := newLayoutAttachments(ctx, t, root.Digest)
	if err != nil {
		return err
	}
	return attachAll(ctx, l, img, dst, &meter{}, attach)
}
