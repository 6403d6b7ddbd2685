package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// copyJobs is how many blobs are hashed and written at a time.
const copyJobs = 4

// readLayoutTree copies one image out of a layout.
func readLayoutTree(ctx context.Context, t tree, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	img, err := walkLayout(ctx, t, refName)
	if err != nil {
		return image.Descriptor{}, err
	}
	return img.Root, copyImage(ctx, img, t, dst, m)
}

// readHybrid copies one image to dst from an archive that has both an OCI layout and Docker's manifest.json, whose
// entries are items. docker load uses manifest.json, so both must describe the same image.
func readHybrid(ctx context.Context, t tree, items []archiveItem, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	it, err := selectItem(items, refName)
	switch {
	case errors.Is(err, api.ErrSeveralImages):
		img, layoutErr := walkLayout(ctx, t, refName)
		if layoutErr == nil && arePlatforms(items, refName, img, t) {
			return img.Root, copyImage(ctx, img, t, dst, m)
		}
		if errors.Is(layoutErr, api.ErrSeveralImages) && !tagged(items) {
			err = layoutErr // ctr images export puts names only in index.json
		}
		return image.Descriptor{}, err
	case err != nil: // a name that only the layout has
		return readNamedHybrid(ctx, t, items, refName, dst, m)
	case refName != "":
		return readHybridItem(ctx, t, it, refName, dst, m)
	}
	img, err := walkLayout(ctx, t, "")
	if err != nil {
		return image.Descriptor{}, err
	}
	if ok, err := it.describes(img, t); err != nil || !ok {
		return image.Descriptor{}, cmp.Or(err, errManifestConflict)
	}
	return img.Root, copyImage(ctx, img, t, dst, m)
}

// arePlatforms reports whether refName means some of items, and all of those are platforms of img. hauler lists each
// platform in manifest.json, under the same name.
func arePlatforms(items []archiveItem, refName string, img *image.Image, t tree) bool {
	isMeant := func(name string) bool { return sameName(name, refName) }
	found := false
	for _, it := range items {
		if refName != "" && !slices.ContainsFunc(it.RepoTags, isMeant) {
			continue
		}
		if ok, err := it.describes(img, t); err != nil || !ok {
			return false
		}
		found = true
	}
	return found
}

func tagged(items []archiveItem) bool {
	return slices.ContainsFunc(items, func(it archiveItem) bool { return len(it.RepoTags) > 0 })
}

var errManifestConflict = fmt.Errorf("%s and %s mean different images: %w", indexFile, archiveFile, ErrAmbiguous)

// readNamedHybrid copies an image whose name appears only in index.json. manifest.json must list the same image, under
// any name.
func readNamedHybrid(ctx context.Context, t tree, items []archiveItem, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	img, err := walkLayout(ctx, t, refName)
	if err != nil {
		return image.Descriptor{}, err
	}
	for _, it := range items {
		// An item without its config is another image, because img is complete.
		if ok, err := it.describes(img, t); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return image.Descriptor{}, err
		} else if ok {
			return img.Root, copyImage(ctx, img, t, dst, m)
		}
	}
	return image.Descriptor{}, errManifestConflict
}

// readHybridItem copies an image selected from manifest.json by name or position. Docker omits unnamed images from
// index.json; these get a generated manifest.
func readHybridItem(ctx context.Context, t tree, it archiveItem, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	l, err := readLayout(ctx, t)
	if err != nil {
		return image.Descriptor{}, err
	}
	all := l.entries
	root, err := l.selectRoot(refName)
	named := err == nil && !isPosition(refName) // index.json identifies the image too
	if named {
		all = []image.Descriptor{root}
	}
	for _, d := range all {
		img, err := walkRoot(ctx, t, d)
		if errors.Is(err, api.ErrIncompleteImage) && !named {
			continue
		}
		if err != nil {
			return image.Descriptor{}, err
		}
		if ok, err := it.describes(img, t); err != nil {
			return image.Descriptor{}, err
		} else if ok {
			return img.Root, copyImage(ctx, img, t, dst, m)
		}
	}
	if named {
		return image.Descriptor{}, errManifestConflict
	}
	return readDockerTree(ctx, t, []archiveItem{it}, "", dst, m)
}

// walkLayout finds the image that refName means and lists its blobs.
func walkLayout(ctx context.Context, t tree, refName string) (*image.Image, error) {
	l, err := readLayout(ctx, t)
	if err != nil {
		return nil, err
	}
	root, err := l.selectRoot(refName)
	if err != nil {
		return nil, err
	}
	return walkRoot(ctx, t, root)
}

// walkRoot lists an image's blobs. If root is an incomplete index, it falls back to the only complete platform.
func walkRoot(ctx context.Context, t tree, root image.Descriptor) (*image.Image, error) {
	img, err := walkPresent(ctx, t, root)
	if errors.Is(err, fs.ErrNotExist) {
		if image.IsIndex(root.MediaType) {
			return walkOnlyPlatform(ctx, t, root)
		}
		return nil, fmt.Errorf("%w: %w", api.ErrIncompleteImage, err)
	}
	return img, err
}

// walkPresent walks the image and checks that every blob's file exists, so that an incomplete image fails before
// anything is copied.
func walkPresent(ctx context.Context, t tree, root image.Descriptor) (*image.Image, error) {
	img, err := image.Walk(ctx, root, treeGetter(t))
	if err != nil {
		return nil, err
	}
	for _, b := range img.Blobs {
		f, err := t.open(blobPath(b.Digest))
		if err != nil {
			return nil, err
		}
		err = f.checkSize(b.Descriptor)
		f.Close()
		if err != nil {
			return nil, err
		}
	}
	return img, nil
}

// walkOnlyPlatform returns the only platform of the index root whose blobs are all present. Docker 25 and later save
// the whole index even if only one platform was pulled.
func walkOnlyPlatform(ctx context.Context, t tree, root image.Descriptor) (*image.Image, error) {
	doc, err := readIndexBlob(ctx, t, root)
	if err != nil {
		return nil, err
	}
	var complete []*image.Image
	for _, child := range doc.Manifests {
		if isAttestation(child) || !image.IsManifest(child.MediaType) {
			continue
		}
		img, err := walkPresent(ctx, t, child)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			return nil, err
		case !slices.ContainsFunc(complete, func(c *image.Image) bool { return c.Root.Digest == img.Root.Digest }):
			complete = append(complete, img)
		}
	}
	switch len(complete) {
	case 0:
		return nil, fmt.Errorf("no platform has all its files: %w", api.ErrIncompleteImage)
	case 1:
		return complete[0], nil
	}
	return nil, &sparseIndexError{root, complete}
}

// isAttestation reports whether d is a BuildKit attestation manifest.
func isAttestation(d image.Descriptor) bool {
	return d.Annotations["vnd.docker.reference.type"] == "attestation-manifest" ||
		(d.Platform != nil && d.Platform.OS == "unknown" && d.Platform.Architecture == "unknown")
}

// copyImage copies all blobs to dst. The root is stored last, so its presence implies a complete image.
func copyImage(ctx context.Context, img *image.Image, t tree, dst Blobs, m *meter) error {
	return putAll(ctx, img, m, dst, func(_ context.Context, d image.Descriptor) (io.ReadCloser, error) {
		return t.open(blobPath(d.Digest))
	})
}

// checkSpace checks that all of img's missing blobs fit, if dst has a Fits method. This avoids evicting other images
// for an import that cannot finish.
func checkSpace(ctx context.Context, img *image.Image, dst Blobs) error {
	room, ok := dst.(interface {
		Fits(ctx context.Context, n int64) error
	})
	if !ok {
		return nil
	}
	var n int64
	for _, b := range img.Blobs {
		if size, err := dst.Stat(b.Digest); err != nil || size != b.Size {
			n += b.Size
		}
	}
	return room.Fits(ctx, n)
}

// putAll concurrently copies img's blobs to dst, reading each with open. It stores the top manifest or index last.
func putAll(ctx context.Context, img *image.Image, m *meter, dst Blobs, open func(context.Context, image.Descriptor) (io.ReadCloser, error)) error {
	if err := checkSpace(ctx, img, dst); err != nil {
		return err
	}
	put := func(ctx context.Context, d image.Descriptor) error {
		r, err := open(ctx, d)
		if err != nil {
			return fmt.Errorf("reading %s: %w", d.Digest, err)
		}
		defer r.Close()
		mr := m.reader(ctx, d.Digest.String(), d.Size, r)
		if err := dst.Put(ctx, d.Digest, d.Size, mr); err != nil {
			return fmt.Errorf("storing %s: %w", d.Digest, err)
		}
		mr.finish()
		return nil
	}
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(copyJobs)
	for _, b := range slices.Backward(img.Blobs) {
		if b.Digest == img.Root.Digest {
			continue
		}
		g.Go(func() error { return put(gctx, b.Descriptor) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return put(ctx, img.Root)
}
