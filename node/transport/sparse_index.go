package transport

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// sparseIndexError means that a layout has several platforms of an index, but not all. Such an image can be verified,
// but not imported.
type sparseIndexError struct {
	index     image.Descriptor
	platforms []*image.Image // the platforms that have all their blobs
}

func (e *sparseIndexError) Unwrap() error { return api.ErrIncompleteImage }

func (e *sparseIndexError) Error() string {
	return "it has several platforms, and others are missing (docker save --platform saves one): " + api.ErrIncompleteImage.Error()
}

// readIndexBlob reads the index or manifest d from a layout, and checks its digest.
func readIndexBlob(ctx context.Context, t tree, d image.Descriptor) (*image.Document, error) {
	b, err := treeGetter(t)(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrIncompleteImage, err)
	}
	if got := d.Digest.Algorithm().FromBytes(b); got != d.Digest {
		return nil, fmt.Errorf("%w: the index %s hashes to %s", api.ErrCorruptFile, d.Digest, got)
	}
	return image.Parse(d.MediaType, b)
}

// indexesListing returns the intact indexes among entries that list manifest as a platform.
func indexesListing(ctx context.Context, t tree, entries []image.Descriptor, manifest digest.Digest) (all []digest.Digest) {
	isPlatform := func(m image.Descriptor) bool { return m.Digest == manifest && !isAttestation(m) }
	seen := map[digest.Digest]bool{}
	for _, d := range sortEntries(ctx, t, entries).Images() {
		if !image.IsIndex(d.MediaType) || isSecondary(d) || seen[d.Digest] {
			continue
		}
		seen[d.Digest] = true
		if doc, err := readIndexBlob(ctx, t, d); err == nil && slices.ContainsFunc(doc.Manifests, isPlatform) {
			all = append(all, d.Digest)
		}
	}
	return all
}

// checkSparse verifies each platform that the layout has of the image refName.
func (o *Opened) checkSparse(ctx context.Context, sparse *sparseIndexError, refName string) (Passed, error) {
	all := Passed{Root: sparse.index}
	for _, img := range sparse.platforms {
		if err := copyImage(ctx, img, o, o.h, o.m); err != nil {
			return Passed{}, err
		}
		p, err := o.h.Check(ctx, img.Root)
		if err != nil {
			return Passed{}, err
		}
		all.Configs = append(all.Configs, p.Configs...)
		all.DigestOnly = all.DigestOnly || p.DigestOnly
	}
	return all, checkListed(o, refName, all.Configs)
}

// checkListed returns an error if t has a manifest.json in which the image refName has none of configs. Docker's
// classic store loads the image that this file lists.
func checkListed(t tree, refName string, configs []digest.Digest) error {
	items, err := readItems(t)
	if len(items) == 0 {
		return err
	}
	if it, err := selectItem(items, refName); err == nil {
		items = []archiveItem{it}
	}
	for _, it := range items {
		if config, err := readFile(t, it.Config); err == nil && slices.Contains(configs, digest.FromBytes(config)) {
			return nil
		}
	}
	return errManifestConflict
}
