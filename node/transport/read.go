package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	layoutFile  = "oci-layout"
	indexFile   = "index.json"
	archiveFile = "manifest.json"
)

// ReadLayout copies an image out of an OCI image layout directory. refName is an org.opencontainers.image.ref.name, an
// io.containerd.image.name, a digest, or a position such as skopeo's "@0". It may be empty if the layout holds one
// image. dir may also be an unpacked docker save archive, or a file as for ReadArchive.
func ReadLayout(ctx context.Context, dir, refName string, dst Blobs, p Progress) (image.Descriptor, error) {
	d, err := read(ctx, dir, refName, dst, p)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading layout %s: %w", dir, withSourceName(err, "oci:"+dir))
	}
	return d, nil
}

// read imports an image from path, which may be a directory or an archive.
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

// unreadable wraps permission errors in api.ErrUnreadableFile.
func unreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w", api.ErrUnreadableFile, err)
	}
	return err
}

// withSourceName prefixes the image names that a selectionError lists with source.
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
	if ok, err := isLayout(t); err != nil {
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

// ReadArchive copies an image out of a tar file: any docker save output, an oci-archive or a docker-archive,
// optionally compressed with gzip, zstd, xz or bzip2. refName is a name, a digest, or a position such as skopeo's
// "@0". It may be empty if the archive holds one image.
//
// Only the needed parts of an uncompressed file are read. Pipes, compressed files and tars with sparse entries are
// read as by ReadStream, and directories as by ReadLayout.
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
	head := make([]byte, filetype.HeadSize)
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

// ReadStream is ReadArchive for a tar that can be read only once. It writes blobs straight to dst and needs no
// temporary space. Blobs of the archive's other images stay in dst until garbage collection.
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

// readTree detects an archive's format and imports the image. It prefers the OCI layout, which preserves manifests and
// platforms.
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
	switch ok, err := isLayout(t); {
	case err != nil:
		return image.Descriptor{}, err
	case !ok:
		return readDockerTree(ctx, t, items, refName, dst, m)
	}
	return readHybrid(ctx, t, items, refName, dst, m)
}

// readUnlisted reads an archive without a manifest.json.
func readUnlisted(ctx context.Context, t tree, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	if ok, err := isLayout(t); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return readLayoutTree(ctx, t, refName, dst, m)
	}
	if ok, err := exists(t, legacyFile); err != nil {
		return image.Descriptor{}, err
	} else if ok {
		return image.Descriptor{}, fmt.Errorf("%s is missing%s: %w", archiveFile, tooOld, api.ErrBadArchive)
	}
	return image.Descriptor{}, fmt.Errorf("both %s and %s are missing%s: %w", indexFile, archiveFile, notSaved, api.ErrBadArchive)
}
