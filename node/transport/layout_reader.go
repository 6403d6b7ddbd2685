package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// annotationKind says what an entry of index.json is, in the layouts of cosign save and hauler.
const annotationKind = "kind"

// signatureKinds maps values of annotationKind to the endings of cosign's tags.
var signatureKinds = map[string]string{
	"dev.cosignproject.cosign/sigs": ".sig", "dev.hauler/sigs": ".sig",
	"dev.cosignproject.cosign/atts": ".att", "dev.hauler/atts": ".att",
	"dev.cosignproject.cosign/sboms": ".sbom", "dev.hauler/sboms": ".sbom",
}

// A Layout is the index.json of an OCI layout, sorted into images and their attachments.
type Layout struct {
	entries []image.Descriptor // all of index.json
	images  []int              // the positions of the images in entries

	referrers map[digest.Digest][]image.Descriptor   // by subject
	tagged    map[string]image.Descriptor            // by cosign's tag
	kinds     map[string]map[string]image.Descriptor // the entries of signatureKinds, by name and ending

	seen    map[digest.Digest]*image.Document // the manifests and indexes that were read
	readErr error                             // the first failure to read one, unless it is missing or invalid
}

// isLayout reports whether t is an OCI layout. hauler 2 writes no oci-layout, and an interrupted export no index.json.
func isLayout(t tree) (bool, error) {
	if ok, err := exists(t, indexFile); ok || err != nil {
		return ok, err
	}
	return exists(t, layoutFile)
}

// readIndex checks a layout's version, if it has one, and returns the entries of its index.json.
func readIndex(t tree) ([]image.Descriptor, error) {
	if err := checkLayoutVersion(t); err != nil {
		return nil, err
	}
	b, err := readText(t, indexFile)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
	}
	doc, err := image.Parse(ocispec.MediaTypeImageIndex, b)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", indexFile, err)
	}
	for _, d := range doc.Manifests {
		if tag := d.Annotations[image.AnnotationTag]; tag != "" {
			d.Annotations[ocispec.AnnotationRefName] = tag
		}
	}
	return doc.Manifests, nil
}

func checkLayoutVersion(t tree) error {
	b, err := readText(t, layoutFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var layout ocispec.ImageLayout
	if err := strictjson.Unmarshal(b, &layout); err != nil {
		return fmt.Errorf("reading %s: %w: %w", layoutFile, api.ErrBadArchive, err)
	}
	if layout.Version != ocispec.ImageLayoutVersion {
		return fmt.Errorf("layout version %.20q: %w", layout.Version, api.ErrBadArchive)
	}
	return nil
}

// readLayout reads and sorts the index.json of t. For all attachments, call [Layout.addUnlisted] too.
func readLayout(ctx context.Context, t tree) (*Layout, error) {
	entries, err := readIndex(t)
	if err != nil {
		return nil, err
	}
	return sortEntries(ctx, t, entries), context.Cause(ctx)
}

func sortEntries(ctx context.Context, t tree, entries []image.Descriptor) *Layout {
	l := &Layout{
		entries:   entries,
		referrers: map[digest.Digest][]image.Descriptor{},
		tagged:    map[string]image.Descriptor{},
		kinds:     map[string]map[string]image.Descriptor{},
		seen:      map[digest.Digest]*image.Document{},
	}
	isChild := map[digest.Digest]bool{}
	for i, d := range entries {
		doc := l.read(ctx, t, d)
		name, tag, kind := entryName(d), d.Annotations[ocispec.AnnotationRefName], d.Annotations[annotationKind]
		switch {
		case image.IsBesideTag(tag):
			l.tagged[tag] = bareDescriptor(d)
			for _, referrer := range doc.Manifests { // the fallback tag of the referrers API lists them
				l.read(ctx, t, referrer)
			}
			continue
		case signatureKinds[kind] != "":
			if l.kinds[name] == nil {
				l.kinds[name] = map[string]image.Descriptor{}
			}
			l.kinds[name][signatureKinds[kind]] = bareDescriptor(d)
		case doc.Subject != nil && (name == "" || kind != ""): // only a referrer; hauler gives it its image's name
		case image.IsManifest(d.MediaType), image.IsIndex(d.MediaType):
			l.images = append(l.images, i)
		}
		for _, child := range doc.Manifests {
			isChild[child.Digest] = true
		}
	}
	// oras also lists the manifests of an index, without names.
	l.images = slices.DeleteFunc(l.images, func(i int) bool { return isChild[entries[i].Digest] && entryName(entries[i]) == "" })
	return l
}

// read returns the manifest or index d, and records it if it is a referrer. If d cannot be read, the result is empty:
// the entry then passes for an image, whose import reports the reason.
func (l *Layout) read(ctx context.Context, t tree, d image.Descriptor) *image.Document {
	if doc, ok := l.seen[d.Digest]; ok {
		return doc
	}
	if ctx.Err() != nil || (!image.IsManifest(d.MediaType) && !image.IsIndex(d.MediaType)) {
		return &image.Document{}
	}
	doc, err := readIndexBlob(ctx, t, d)
	if err != nil {
		if !isAbsent(err) {
			l.readErr = cmp.Or(l.readErr, err)
		}
		doc = &image.Document{}
	}
	l.add(d, doc)
	return doc
}

func (l *Layout) add(d image.Descriptor, doc *image.Document) {
	l.seen[d.Digest] = &image.Document{Subject: doc.Subject, Manifests: doc.Manifests}
	if doc.Subject == nil {
		return
	}
	d = image.Descriptor{MediaType: doc.MediaType, Digest: d.Digest, Size: d.Size, ArtifactType: doc.ArtifactType, Annotations: doc.Annotations}
	if d.ArtifactType == "" && doc.Config != nil {
		d.ArtifactType = doc.Config.MediaType
	}
	l.referrers[doc.Subject.Digest] = append(l.referrers[doc.Subject.Digest], d)
}

// Entries returns all entries of index.json.
func (l *Layout) Entries() []image.Descriptor { return l.entries }

// Images returns the entries that are neither attachments nor parts of another entry.
func (l *Layout) Images() []image.Descriptor {
	var all []image.Descriptor
	for _, i := range l.images {
		all = append(all, l.entries[i])
	}
	return all
}

// Attached returns the attachments of subject, which is a manifest or an attachment of the image with the entry root.
func (l *Layout) Attached(root image.Descriptor, subject digest.Digest) Attached {
	found := Attached{Referrers: l.referrers[subject], Tagged: map[string]image.Descriptor{}}
	byKind := map[string]image.Descriptor{}
	if subject == root.Digest {
		if len(l.images) == 1 {
			maps.Copy(byKind, l.kinds[""]) // cosign save writes one image, and no names
		}
		maps.Copy(byKind, l.kinds[entryName(root)]) // hauler names a signature like its image
	}
	for _, ending := range cosignTags {
		tag := image.ReferrersTag(subject) + ending
		if d, ok := l.tagged[tag]; ok {
			found.Tagged[tag] = d
		} else if d, ok := byKind[ending]; ok {
			found.Tagged[tag] = d
		}
	}
	return found
}

func entryName(d image.Descriptor) string {
	return cmp.Or(d.Annotations[annotationName], d.Annotations[ocispec.AnnotationRefName])
}

func bareDescriptor(d image.Descriptor) image.Descriptor {
	return image.Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size}
}
