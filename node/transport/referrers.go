package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Beside is an artifact attached to an image in a layout, such as a signature, SBOM or proof.
type Beside struct {
	Subject digest.Digest
	Content []byte // the artifact's only layer
}

const (
	// maxReferrerDocs limits the manifests and indexes that are searched for referrers.
	maxReferrerDocs = 4096
	// maxReferrerDepth limits the search through nested indexes, which clients use to list referrers under a tag.
	maxReferrerDepth = 3
)

// ReadBeside returns the referrers of the given artifact type in a layout or archive. Each may have at most max bytes.
// The blobs of a compressed archive are extracted to dst.
func ReadBeside(ctx context.Context, path, artifactType string, max int64, dst Blobs) ([]Beside, error) {
	t, done, err := openTree(ctx, path, dst)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, unreadable(err))
	}
	defer done()
	if ok, err := isLayout(t); err != nil || !ok {
		return nil, err
	}
	all, err := readIndex(t)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	s := referrerSearch{tree: t, artifactType: artifactType, max: max, seen: map[digest.Digest]bool{}}
	if err := s.scan(ctx, all, maxReferrerDepth); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return s.found, nil
}

// openTree opens the directory or archive at path; done closes it. If the archive can only be read sequentially, its
// blobs are extracted to dst.
func openTree(ctx context.Context, path string, dst Blobs) (_ tree, done func(), err error) {
	disk := DiskOf(ctx)
	fi, err := disk.Stat(ctx, path)
	if err != nil {
		return nil, nil, err
	}
	if fi.IsDir() {
		root, err := disk.OpenDir(ctx, path, false)
		if err != nil {
			return nil, nil, err
		}
		return dirTree{root}, func() { _ = root.Close() }, nil
	}
	f, err := disk.Open(ctx, path)
	if err != nil {
		return nil, nil, err
	}
	done = func() { _ = f.Close() }
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	head := make([]byte, sniffLen)
	if fi.Mode().IsRegular() {
		n, err := f.ReadAt(head, 0)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, nil, err
		}
		if sniff(head[:n]) == uncompressed {
			t, err := indexTar(ctx, f, fi.Size())
			if !errors.Is(err, errSparse) {
				return t.top(), done, err
			}
		}
	}
	t, err := storeStream(ctx, f, dst, &meter{})
	return t.top(), done, err
}

type referrerSearch struct {
	tree
	artifactType string
	max          int64
	seen         map[digest.Digest]bool
	found        []Beside
}

func (s *referrerSearch) scan(ctx context.Context, all []image.Descriptor, depth int) error {
	for _, d := range all {
		if s.seen[d.Digest] || (!image.IsIndex(d.MediaType) && !image.IsManifest(d.MediaType)) {
			continue
		}
		if s.seen[d.Digest] = true; len(s.seen) > maxReferrerDocs {
			return fmt.Errorf("more than %d manifests: %w", maxReferrerDocs, image.ErrTooLarge)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := s.blob(d, image.MaxManifest)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a platform that was not saved
		}
		if err != nil {
			return err
		}
		doc, err := image.Parse(d.MediaType, b)
		if err != nil {
			continue // an invalid manifest is not a referrer
		}
		if doc.Kind == image.KindIndex && depth > 0 {
			if err := s.scan(ctx, doc.Manifests, depth-1); err != nil {
				return err
			}
		}
		if doc.Subject == nil || doc.ArtifactType != s.artifactType || len(doc.Layers) != 1 {
			continue
		}
		content, err := s.blob(doc.Layers[0], s.max)
		if err != nil {
			return err
		}
		s.found = append(s.found, Beside{doc.Subject.Digest, content})
	}
	return nil
}

// blob reads blob d into memory. It returns api.ErrCorruptFile if the content does not match d or exceeds max bytes.
func (s *referrerSearch) blob(d image.Descriptor, max int64) ([]byte, error) {
	f, err := s.open(blobPath(d.Digest))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if f.size != d.Size || f.size > max {
		return nil, fmt.Errorf("%s has %d bytes, %d were expected and the limit is %d: %w", d.Digest, f.size, d.Size, max, api.ErrCorruptFile)
	}
	b, err := io.ReadAll(io.LimitReader(f, max+1))
	if err == nil && d.Digest.Algorithm().FromBytes(b) != d.Digest {
		err = fmt.Errorf("%s: %w", d.Digest, api.ErrCorruptFile)
	}
	return b, err
}
