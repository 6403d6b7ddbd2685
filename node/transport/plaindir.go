package transport

import (
	"context"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// versionFile marks a directory of skopeo's "dir:", which podman save
// --format=docker-dir writes too.
const versionFile = "version"

// plainDir presents a skopeo "dir:" directory under the blob paths of an OCI layout. The directory holds one image:
// its root in manifest.json, other manifests in <hex>.manifest.json, and the rest in <hex>.
type plainDir struct {
	tree
	root digest.Digest
}

func (t plainDir) open(name string) (file, error) {
	d, ok := blobName(name)
	if !ok {
		return t.tree.open(name)
	}
	if d == t.root {
		return t.tree.open(archiveFile)
	}
	hex := strings.TrimPrefix(d.String(), "sha256:")
	if f, err := t.tree.open(hex + ".manifest.json"); err == nil {
		return f, nil
	}
	return t.tree.open(hex)
}

func readPlainDir(ctx context.Context, t tree, dst Blobs, m *meter) (image.Descriptor, error) {
	b, err := readFile(t, archiveFile)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading %s: %w", archiveFile, err)
	}
	root := image.Descriptor{MediaType: doc.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	t = plainDir{t, root.Digest}
	img, err := walkRoot(ctx, t, root)
	if err != nil {
		return image.Descriptor{}, err
	}
	return img.Root, copyImage(ctx, img, t, dst, m)
}
