package transport

import (
	"context"
	"io"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// layoutAttachments is the attachmentSource for one image of an OCI layout.
type layoutAttachments struct {
	tree
	layout *Layout
	roots  []image.Descriptor // the image, and its entries in index.json
}

func (l *layoutAttachments) attachments(_ context.Context, subject digest.Digest) (Attached, error) {
	found := l.layout.Attached(l.roots[0], subject)
	for _, root := range l.roots[1:] {
		maps.Copy(found.Tagged, l.layout.Attached(root, subject).Tagged)
	}
	return found, nil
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
	if ok, err := isLayout(t); !ok || err != nil {
		return err
	}
	img, err := image.Walk(ctx, root, Documents(dst))
	if err != nil {
		return err
	}
	layout, err := (&TreeReader{tree: t}).Layout(ctx)
	if err != nil {
		return err
	}
	if layout.readErr != nil { // it may have been a signature
		return layout.readErr
	}
	entries := slices.DeleteFunc(layout.Images(), func(d image.Descriptor) bool { return d.Digest != root.Digest })
	return attachAll(ctx, &layoutAttachments{t, layout, append(entries, root)}, img, dst, &meter{}, attach)
}
