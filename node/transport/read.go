package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/dockchains/dockchain/node/image"
)

const (
	layoutFile  = "oci-layout"
	indexFile   = "index.json"
	archiveFile = "manifest.json"
)

// ReadLayout copies an image out of an OCI image layout directory. refName is
// an org.opencontainers.image.ref.name, an io.containerd.image.name or a
// digest, or skopeo's "@0" for the first; it may be empty when the layout holds
// one image. A file in place of the directory is read as ReadArchive does, and
// what docker save wrote may have been unpacked.
func ReadLayout(ctx context.Context, dir, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	d, err := read(ctx, dir, refName, dst, p)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading layout %s: %w", dir, withSourceName(err, "oci:"+dir))
	}
	return d, nil
}

// read takes a directory or a file for what it is.
func read(ctx context.Context, path, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	fi, err := DiskOf(ctx).Stat(ctx, path)
	if err != nil {
		return image.Descriptor{}, err
	}
	if fi.IsDir() {
		return readDir(ctx, path, refName, dst, p)
	}
	if dir, ok := LayoutOf(path); ok {
		return readDir(ctx, dir, refName, dst, p)
	}
	return readArchive(ctx, path, refName, dst, p)
}

// unreadable tells a source that may not be read from one that is broken.
func unreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return err
}

// withSourceName puts the source before the names that an error lists.
func withSourceName(err error, source string) error {
	err = unreadable(err)
	var s *selectionError
	if errors.As(err, &s) {
		s.from = source + ":"
	}
	return err
}

func readDir(ctx context.Context, dir, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	root, err := DiskOf(ctx).OpenDir(ctx, dir, false)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer root.Close()
	t, m := dirTree{root}, &meter{report: p}
	if ok, err := exists(t, layoutFile); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return readLayoutTree(ctx, t, refName, dst, m)
	}
	if ok, err := exists(t, versionFile); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return readPlainDir(ctx, t, dst, m)
	}
	return readTree(ctx, t, refName, dst, m)
}

// ReadArchive copies an image out of a tar file: what docker save wrote, old
// or new, an oci-archive or a docker-archive, also compressed with gzip, zstd, xz
// or bzip2. refName is one of its names, a digest, or skopeo's "@0" for the
// first; it may be empty when the archive holds one image. A plain file is read
// by what the image needs of it; a pipe, or a file that is compressed or has
// holes, as ReadStream does. A directory is read as ReadLayout does.
func ReadArchive(ctx context.Context, path, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	d, err := read(ctx, path, refName, dst, p)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading archive %s: %w", path, withSourceName(err, "docker-archive:"+path))
	}
	return d, nil
}

func readArchive(ctx context.Context, path, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	f, err := DiskOf(ctx).Open(ctx, path)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer f.Close()
	fi, err := f.Stat()
	if err != nil {
		return image.Descriptor{}, err
	}
	head := make([]byte, magicLen)
	if fi.Mode().IsRegular() {
		n, err := f.ReadAt(head, 0)
		if err != nil && !errors.Is(err, io.EOF) {
			return image.Descriptor{}, err
		}
		head = head[:n]
		if err := checkKind(head); err != nil {
			return image.Descriptor{}, err
		}
		if sniff(head) == uncompressed {
			t, err := indexTar(ctx, f, fi.Size())
			if err == nil {
				return readTree(ctx, t.top(), refName, dst, &meter{report: p})
			}
			if !errors.Is(err, errSparse) {
				return image.Descriptor{}, err
			}
		}
	}
	return readStream(ctx, f, refName, dst, p)
}

// ReadStream is ReadArchive for a tar that can be read only once. It needs no
// space besides dst: blobs go there as they pass by, so that an archive of
// several images leaves those not chosen in dst until they are collected.
func ReadStream(ctx context.Context, r io.Reader, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	d, err := readStream(ctx, r, refName, dst, p)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading archive: %w", err)
	}
	return d, nil
}

func readStream(ctx context.Context, r io.Reader, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	m := &meter{report: p}
	t, err := storeStream(ctx, r, dst, m)
	if err != nil {
		return image.Descriptor{}, err
	}
	return readTree(ctx, t.top(), refName, dst, m)
}

// readTree reads whatever description of an image the archive holds: the
// layout where there is one, as it keeps manifests and platforms.
func readTree(ctx context.Context, t tree, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	b, err := readText(t, archiveFile)
	switch {
	case err == nil:
	case errors.Is(err, fs.ErrNotExist):
		return readUnlisted(ctx, t, refName, dst, m)
	default:
		return image.Descriptor{}, err
	}
	items, err := parseArchive(b)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading %s: %w", archiveFile, err)
	}
	switch ok, err := exists(t, layoutFile); {
	case err != nil:
		return image.Descriptor{}, err
	case !ok:
		return readDockerTree(ctx, t, items, refName, dst, m)
	}
	return readHybrid(ctx, t, items, refName, dst, m)
}

// readUnlisted reads an archive without a manifest.json.
func readUnlisted(ctx context.Context, t tree, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	if ok, err := exists(t, layoutFile); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return readLayoutTree(ctx, t, refName, dst, m)
	}
	if ok, err := exists(t, legacyFile); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return readLegacyTree(ctx, t, refName, dst, m)
	}
	return image.Descriptor{}, fmt.Errorf("both %s and %s are missing%s: %w", layoutFile, archiveFile, notSaved, ErrBadArchive)
}
