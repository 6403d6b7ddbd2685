package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/dockchains/dockchain/node/image"
)

// WriteLayout writes an image as an OCI image layout directory, which is made
// if need be. Into a layout that is there already the image is added; it takes
// the place of one of the same refName. refName becomes the annotation
// org.opencontainers.image.ref.name, by which skopeo finds it as oci:DIR:refName, and
// may be empty. index.json is written last, so that what was cut short is no image;
// nothing is synced to disk. Who writes into one directory at the same time, in this
// process or another, waits for the one before.
func WriteLayout(ctx context.Context, dir string, root image.Descriptor, refName string, src Source, p Progress) error {
	return addToLayout(ctx, dir, root, nameAsChosen(refName), true, src, p)
}

// SaveLayout is WriteLayout for an image that is called name, as "alice/app:1.0", and
// for which nobody chose another name. It is called there as docker save does it: skopeo
// finds it as oci:DIR:TAG, or oci:DIR:NAME where another image has that tag, and Docker
// and containerd as name.
//
// A directory that has the name of the image's torrent, "sha256-<hex>", is for web servers and
// BitTorrent clients: it gets the very files of the torrent, whose index.json has no names.
func SaveLayout(ctx context.Context, dir string, root image.Descriptor, name string, src Source, p Progress) error {
	if isTorrentDir(dir, root) {
		name = ""
	}
	return addToLayout(ctx, dir, root, nameAsSaved(name), false, src, p)
}

func isTorrentDir(dir string, root image.Descriptor) bool {
	return filepath.Base(dir) == image.LayoutName(root.Digest)
}

func addToLayout(ctx context.Context, dir string, root image.Descriptor, n imageName, chosen bool, src Source, p Progress) error {
	if err := writeLayout(ctx, dir, root, n, chosen, src, &meter{report: p}); err != nil {
		return fmt.Errorf("writing layout %s: %w", dir, err)
	}
	return nil
}

func writeLayout(ctx context.Context, dir string, root image.Descriptor, n imageName, chosen bool, src Source, m *meter) (err error) {
	img, err := image.Walk(ctx, root, Documents(src))
	if err != nil {
		return err
	}
	r, err := DiskOf(ctx).OpenDir(ctx, dir, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err := r.Lock(ctx); err != nil {
		return err
	}
	old, err := openIndex(r)
	if err != nil {
		return err
	}
	if isTorrentDir(dir, root) && n == (imageName{}) {
		old.remove(root.Digest) // as an earlier export named it
	}
	for _, b := range img.Blobs {
		if err := exportBlob(ctx, r, src, b.Descriptor, m); err != nil {
			return err
		}
	}
	if err := writeFile(r, layoutFile, []byte(image.LayoutJSON)); err != nil {
		return err
	}
	index, err := old.with(img.Root, n, chosen)
	if err != nil {
		return err
	}
	return writeFile(r, indexFile, index)
}

// exportBlob writes one blob, unless it is there whole: what is there under
// the name is hashed, as nobody else vouches for it.
func exportBlob(ctx context.Context, r Dir, src Source, d image.Descriptor, m *meter) error {
	name := blobPath(d.Digest)
	same, err := hasBlob(ctx, r, name, d)
	if err != nil {
		return err
	}
	if same {
		m.emit(d.Digest.String(), d.Size, d.Size)
		return nil
	}
	return r.Write(name, func(w io.Writer) error { return copyVerified(ctx, w, src, d, m) })
}

// hasBlob tells whether the directory has blob d already.
func hasBlob(ctx context.Context, r Dir, name string, d image.Descriptor) (bool, error) {
	f, err := dirTree{r}.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	if f.size != d.Size {
		return false, nil
	}
	v := d.Digest.Verifier()
	_, err = copyAll(v, (&meter{}).reader(ctx, "", d.Size, f))
	return v.Verified(), err
}

func writeFile(r Dir, name string, b []byte) error {
	return r.Write(name, func(w io.Writer) error {
		_, err := w.Write(b)
		return err
	})
}
