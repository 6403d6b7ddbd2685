package guests

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

type blobOpener func(digest.Digest) (*os.File, error)

// blobsOf returns an opener of those blobs of img that guests may read.
func blobsOf(ctx context.Context, from Images, img Image) blobOpener {
	return func(d digest.Digest) (*os.File, error) { return from.Open(ctx, img, d) }
}

// loadSmall reads a manifest or config and verifies its digest, because not all clients verify a manifest requested by
// tag.
func loadSmall(from blobOpener, d digest.Digest) ([]byte, error) {
	f, err := from(d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > image.MaxManifest {
		return nil, errHidden
	}
	b := make([]byte, info.Size())
	if _, err := io.ReadFull(f, b); err != nil {
		return nil, err
	}
	if d.Algorithm().FromBytes(b) != d {
		return nil, fmt.Errorf("%s is damaged on the disk", d)
	}
	return b, nil
}

// loadDocument reads and parses a manifest or index. It returns errHidden for any other blob.
func loadDocument(from blobOpener, d digest.Digest) (*image.Document, []byte, error) {
	b, err := loadSmall(from, d)
	if err != nil {
		return nil, nil, err
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return nil, nil, errHidden
	}
	return doc, b, nil
}

// childDescriptors returns the blobs that doc references, except non-distributable layers.
func childDescriptors(doc *image.Document) []image.Descriptor {
	all := slices.DeleteFunc(slices.Concat(doc.Manifests, doc.Layers), func(d image.Descriptor) bool { return image.IsForeign(d.MediaType) })
	if doc.Config != nil {
		all = append(all, *doc.Config)
	}
	return all
}

// maxPlatforms limits how many manifests of a multi-platform image are examined.
const maxPlatforms = 64

// completeManifests returns up to n manifests of an image whose blobs all open. It skips attestations.
func completeManifests(from blobOpener, root image.Descriptor, n int) (whole []*image.Document) {
	seen := map[digest.Digest]bool{}
	for next, looked := []image.Descriptor{root}, 0; len(next) > 0 && len(whole) < n && looked <= maxPlatforms; next, looked = next[1:], looked+1 {
		doc, _, err := loadDocument(from, next[0].Digest)
		switch {
		case err != nil, next[0].Platform != nil && next[0].Platform.OS == "unknown":
		case doc.Config == nil:
			for _, m := range doc.Manifests {
				if !seen[m.Digest] {
					seen[m.Digest], next = true, append(next, m)
				}
			}
		case !slices.ContainsFunc(childDescriptors(doc), func(d image.Descriptor) bool { return !hasBlob(from, d.Digest) }):
			whole = append(whole, doc)
		}
	}
	return whole
}

func hasBlob(from blobOpener, d digest.Digest) bool {
	f, err := from(d)
	return err == nil && f.Close() == nil
}
