package transport

// This file compares a hashed image with everything that a client would load from its archive or layout.

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// isEntry reports whether d, an entry of index.json, stands for the image p.
func (p Passed) isEntry(d image.Descriptor) bool {
	return d.Digest == p.Root.Digest || slices.Contains(p.Indexes, d.Digest)
}

// isItem reports whether it, an entry of manifest.json, stands for the image p.
func (o *Opened) isItem(p Passed, it archiveItem) bool {
	config, err := readFile(o, it.Config)
	return err == nil && slices.ContainsFunc(p.Configs, func(d digest.Digest) bool {
		return d == d.Algorithm().FromBytes(config)
	})
}

// names returns the names under which clients would load p, which was selected by refName. It ignores parse errors.
func (o *Opened) names(p Passed, entries []image.Descriptor, refName string) (all []string) {
	items, _ := readItems(o)
	for _, it := range items {
		if refName == "" || o.isItem(p, it) {
			all = append(all, it.RepoTags...)
		}
	}
	for _, d := range entries {
		if p.isEntry(d) {
			all = append(all, entryNames(d.Annotations)...)
		}
	}
	return familiarNames(all)
}

// checkOnlyImage returns an error if a client would load any image but p. Docker loads an entry of index.json even if
// it is marked as an attestation or a referrer.
func (o *Opened) checkOnlyImage(ctx context.Context, p Passed, entries []image.Descriptor) error {
	others := slices.DeleteFunc(slices.Clone(entries), p.isEntry)
	for _, d := range others {
		for _, name := range entryNames(d.Annotations) {
			if !strings.HasPrefix(nameAsSaved(name).ref, "sha256-") {
				return fmt.Errorf("%w: an attachment is named like the image %.100q", api.ErrSeveralImages, name)
			}
		}
	}
	if o.hasOtherImage(ctx, p, others...) {
		return fmt.Errorf("%w: an attachment is an image that can run", api.ErrSeveralImages)
	}
	items, err := readItems(o)
	if err != nil {
		return err
	}
	if len(p.Configs) > 0 && slices.ContainsFunc(items, func(it archiveItem) bool { return !o.isItem(p, it) }) {
		return errManifestConflict
	}
	if isLegacy, _ := exists(o, legacyFile); isLegacy && len(items) == 0 && len(entries) > 0 {
		return fmt.Errorf("%s and %s may mean different images: %w", indexFile, legacyFile, ErrAmbiguous)
	}
	return nil
}

// withPartialPlatforms returns p, or p's whole index if the archive has parts of other platforms in it. A client
// completes those with layers that it already has, so only a signature on the index covers what it loads.
func (o *Opened) withPartialPlatforms(ctx context.Context, p Passed, refName string) Passed {
	l, err := readLayout(ctx, o)
	if err != nil {
		return p // older archives have no index.json
	}
	entry, err := l.selectRoot(refName)
	if err == nil && p.isEntry(entry) && o.hasOtherImage(ctx, p, entry) {
		p.Root, p.Indexes, p.DigestOnly = entry, nil, true
	}
	return p
}

// hasOtherImage reports whether the archive has, in or below todo, the manifest and config of a container image that
// is not a platform of p.
func (o *Opened) hasOtherImage(ctx context.Context, p Passed, todo ...image.Descriptor) bool {
	seen := map[checkedDocument]bool{}
	for ; len(todo) > 0; todo = todo[1:] {
		d := todo[0]
		key := checkedDocument{digest: d.Digest, mediaType: d.MediaType}
		if seen[key] || (!image.IsIndex(d.MediaType) && !image.IsManifest(d.MediaType)) || !o.hasBlob(d) {
			continue
		}
		seen[key] = true
		doc, err := readIndexBlob(ctx, o, d)
		if err != nil {
			return true // a client may be more forgiving
		}
		if isContainerImage(doc) && o.hasBlob(*doc.Config) && !slices.Contains(p.Configs, doc.Config.Digest) {
			return true
		}
		todo = append(todo, doc.Manifests...)
	}
	return false
}

// hasBlob reports whether the layout may have the blob d.
func (o *Opened) hasBlob(d image.Descriptor) bool {
	ok, err := exists(o, blobPath(d.Digest))
	return ok || err != nil
}

// isContainerImage reports whether doc is a manifest that a runtime would unpack.
func isContainerImage(doc *image.Document) bool {
	return doc.Config != nil && hasLayers(doc) &&
		(doc.Config.MediaType == ocispec.MediaTypeImageConfig || doc.Config.MediaType == image.MediaTypeDockerConfig)
}

// hasLayers reports whether doc lists a file system layer.
func hasLayers(doc *image.Document) bool {
	return slices.ContainsFunc(doc.Layers, func(l image.Descriptor) bool { return image.IsLayer(l.MediaType) })
}
