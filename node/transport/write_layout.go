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

// WriteLayout adds an image to an OCI image layout directory, creating the layout if needed and replacing any image
// with the same refName. refName may be empty. It becomes the annotation org.opencontainers.image.ref.name, so skopeo
// finds the image as oci:DIR:refName.
//
// index.json is written last, so an interrupted export leaves no partial image. Concurrent writers to one directory,
// in any process, are serialized.
func WriteLayout(ctx context.Context, dir string, root image.Descriptor, refName string, src Source, p Progress) error {
	return addToLayout(ctx, dir, root, nameAsChosen(refName), true, src, p)
}

// SaveLayout is like WriteLayout, but records name, such as "alice/app:1.0", the way docker save does. skopeo finds
// the image as oci:DIR:TAG, or as oci:DIR:NAME if another image has that tag. Docker and containerd find it as name.
//
// If dir is named after the image's torrent ("sha256-<hex>"), it gets exactly the torrent's files, for web servers and
// BitTorrent clients. Its index.json then has no names.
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
	if err := writeLayout(ctx, dir, root, n.givenTo(root), chosen, src, &meter{report: p}); err != nil {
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
		old.remove(root.Digest) // an earlier export may have given it a name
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

// exportBlob writes one blob, unless r already has it. An existing file is untrusted, so it is hashed.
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
	return r.Write(name, func(w io.Writer) error {
		if err := checkFileSize(w, d.Size); err != nil {
			return err
		}
		return copyVerified(ctx, w, src, d, m)
	})
}

// hasBlob reports whether the named file in r matches d's size and digest.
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
