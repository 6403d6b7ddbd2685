package transport

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// A SparseArchive is an archive for docker load, in the format of [WriteArchive]. It may lack platforms of its image,
// and files that the receiving engine does not need.
type SparseArchive struct {
	img      *image.Image
	manifest image.Descriptor
	runnable *runnableImage
	name     imageName
	src      Source
}

// Omissions says which files a [SparseArchive] leaves out. The zero value leaves out none.
type Omissions struct {
	BaseLayers int // how many layers to leave out, counted from the base
	Zstd       ZstdForm
}

// ZstdForm says in which form an archive holds zstd layers.
type ZstdForm int

const (
	ZstdBoth       ZstdForm = iota // suits every engine
	ZstdCompressed                 // for Docker 23 and later, and podman
	ZstdPlain                      // for older Dockers, which read only manifest.json
)

// NewSparseArchive returns an archive of img.Blobs, whose manifest.json describes manifest. The blobs of manifest must
// all be in img.Blobs. refName is as for [WriteArchive].
func NewSparseArchive(
	ctx context.Context, img *image.Image, manifest image.Descriptor, refName string, src Source,
) (*SparseArchive, error) {
	runnable, err := readRunnableImage(ctx, manifest, src)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", manifest.Digest, err)
	}
	return &SparseArchive{img: img, manifest: manifest, runnable: runnable, name: nameAsSaved(refName), src: src}, nil
}

// Root returns the digest of the index or manifest that the archive's index.json lists.
func (a *SparseArchive) Root() digest.Digest { return a.img.Root.Digest }

// Manifest returns the digest of the manifest that the archive's manifest.json describes.
func (a *SparseArchive) Manifest() digest.Digest { return a.manifest.Digest }

// Config returns the digest of the manifest's config.
func (a *SparseArchive) Config() digest.Digest { return a.runnable.Config.Digest }

// Layers returns the manifest's layers, base layer first.
func (a *SparseArchive) Layers() []image.Descriptor { return slices.Clone(a.runnable.Layers) }

// DiffIDs returns the digests of the manifest's uncompressed layers, base layer first.
func (a *SparseArchive) DiffIDs() []digest.Digest { return slices.Clone(a.runnable.diffIDs) }

// SizeAbove returns the total size in bytes of the manifest's layers, except for the first n.
func (a *SparseArchive) SizeAbove(n int) (size int64) {
	for _, l := range a.runnable.Layers[n:] {
		size += l.Size
	}
	return size
}

// HasZstd reports whether the manifest has a zstd layer.
func (a *SparseArchive) HasZstd() bool {
	return slices.ContainsFunc(a.runnable.Layers, func(l image.Descriptor) bool { return isZstd(l.MediaType) })
}

// Write writes the archive to w. After an error, the output is unusable.
func (a *SparseArchive) Write(ctx context.Context, w io.Writer, omit Omissions, p Progress) error {
	isOmitted := map[digest.Digest]bool{}
	for i, l := range a.runnable.Layers { // the last use of a repeated layer decides
		isOmitted[l.Digest] = i < omit.BaseLayers || (omit.Zstd == ZstdPlain && isZstd(l.MediaType))
	}
	img := *a.img
	img.Blobs = slices.DeleteFunc(slices.Clone(img.Blobs), func(b image.Blob) bool { return isOmitted[b.Digest] })
	docker := newDockerEntry(a.runnable, a.name, omit)
	if err := writeFiles(ctx, w, &img, a.name, docker, a.src, &meter{report: p}); err != nil {
		return fmt.Errorf("writing archive of %s: %w", img.Root.Digest, err)
	}
	return nil
}
