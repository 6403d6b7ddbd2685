package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Passed describes an image whose content matches its manifests and configs.
type Passed struct {
	Root image.Descriptor
	// Configs are the config digests of all platforms, which the Docker Engine uses as image IDs.
	Configs []digest.Digest
	// Names are the image's names in its archive or layout, as docker images shows them.
	Names []string
	// Indexes are the indexes in the archive or layout that list Root as a platform. docker save writes the whole index
	// even if only one platform was pulled.
	Indexes []digest.Digest
	// DigestOnly is set if Configs do not determine all content, as for an artifact. Another image with the same
	// configs may then be a different one.
	DigestOnly bool
}

// Check verifies that the hashed layers of root match the diff ids in its configs. On a mismatch, the error satisfies
// IsAltered.
func (h *Hasher) Check(ctx context.Context, root image.Descriptor) (Passed, error) {
	if err := image.CheckLayers(ctx, root, Documents(h)); err != nil {
		return Passed{}, err
	}
	p := Passed{Root: root}
	return p, h.check(ctx, root, &p, 1, map[checkedDocument]bool{})
}

// checkedDocument includes the depth, because a deep visit may stop before the layers.
type checkedDocument struct {
	digest    digest.Digest
	mediaType string
	depth     int
}

func (h *Hasher) check(
	ctx context.Context, d image.Descriptor, p *Passed, depth int, seen map[checkedDocument]bool,
) error {
	// Clients choose by platform, so an annotation cannot exempt a manifest that has a real one.
	cannotRun := isAttestation(d) && d.Platform != nil && d.Platform.OS == "unknown"
	if depth > image.MaxDepth || cannotRun || (!image.IsIndex(d.MediaType) && !image.IsManifest(d.MediaType)) {
		return nil
	}
	key := checkedDocument{d.Digest, d.MediaType, depth}
	if seen[key] {
		return nil
	}
	seen[key] = true
	b, err := Documents(h)(ctx, d)
	if err != nil {
		return err
	}
	doc, err := image.Parse(d.MediaType, b)
	if err != nil {
		return err
	}
	for _, m := range doc.Manifests {
		if err := h.check(ctx, m, p, depth+1, seen); err != nil {
			return err
		}
	}
	if doc.Config == nil {
		return nil
	}
	if !hasLayers(doc) && len(doc.Layers) > 0 { // an artifact
		p.DigestOnly = true
		return nil
	}
	if !slices.Contains(p.Configs, doc.Config.Digest) {
		p.Configs = append(p.Configs, doc.Config.Digest)
	}
	config, err := Documents(h)(ctx, *doc.Config)
	if err != nil {
		return err
	}
	if !hasRootFS(config) {
		p.DigestOnly = true
		return nil
	}
	diffIDs, err := parseDiffIDs(config)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(diffIDs, func(d digest.Digest) bool { return d.Algorithm() != digest.SHA256 }) {
		p.DigestOnly = true // checkLayers cannot compare these
	}
	return h.checkLayers(doc.Layers, diffIDs)
}

// checkLayers compares the layers' decompressed digests with diffIDs. It skips layers that were not hashed, such as
// non-distributable ones.
func (h *Hasher) checkLayers(layers []image.Descriptor, diffIDs []digest.Digest) error {
	if len(layers) != len(diffIDs) {
		return fmt.Errorf("%w: %d layers, but the config names %d", api.ErrCorruptFile, len(layers), len(diffIDs))
	}
	for i, l := range layers {
		b, ok := h.get(l.Digest)
		switch {
		case !ok || diffIDs[i].Algorithm() != digest.SHA256:
		case b.diffIDErr != nil:
			return fmt.Errorf("layer %d: %w: %w", i+1, api.ErrCorruptFile, b.diffIDErr)
		case b.diffID != diffIDs[i]:
			return fmt.Errorf("layer %d is %s, the config says %s: %w", i+1, b.diffID, diffIDs[i], api.ErrCorruptFile)
		}
	}
	return nil
}

// IsAltered reports whether err means that an image's content does not match its digests, as opposed to a read
// failure.
func IsAltered(err error) bool {
	return errors.Is(err, api.ErrCorruptFile) || errors.Is(err, image.ErrLayers)
}

// Opened is an archive or a layout that is being hashed.
type Opened struct {
	tree
	h     *Hasher
	m     *meter
	close func() error
}

// HashPath verifies the image refName in an archive or layout directory, without storing it. It accepts the same input
// as [ReadArchive] and [ReadLayout].
func (h *Hasher) HashPath(ctx context.Context, path, refName string, p Progress) (Passed, error) {
	o, err := h.open(ctx, path, p)
	if err != nil {
		return Passed{}, fmt.Errorf("reading %s: %w", path, unreadable(err))
	}
	got, err := o.Image(ctx, refName)
	if err != nil {
		err = fmt.Errorf("reading %s: %w", path, withSourceName(err, path))
	} else {
		got = o.withPartialPlatforms(ctx, got, refName)
	}
	return got, errors.Join(err, o.close())
}

func (h *Hasher) open(ctx context.Context, path string, p Progress) (*Opened, error) {
	disk := DiskOf(ctx)
	info, err := disk.Stat(ctx, path)
	if err != nil {
		return nil, err
	}
	if dir, ok := LayoutOf(path); ok && !info.IsDir() {
		path = dir
	} else if !info.IsDir() {
		return h.openFile(ctx, path, p)
	}
	root, err := disk.OpenDir(ctx, path, false)
	if err != nil {
		return nil, err
	}
	return &Opened{tree: dirTree{root}, h: h, m: &meter{report: p}, close: root.Close}, nil
}

func (h *Hasher) openFile(ctx context.Context, path string, p Progress) (*Opened, error) {
	f, err := DiskOf(ctx).Open(ctx, path)
	if err != nil {
		return nil, err
	}
	o, err := h.openTar(ctx, f, p)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	o.close = f.Close
	return o, nil
}

// openTar indexes an uncompressed regular file for random access. Any other input is hashed in full as a stream.
func (h *Hasher) openTar(ctx context.Context, f *os.File, p Progress) (*Opened, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	head := make([]byte, filetype.HeadSize)
	if n, err := f.ReadAt(head, 0); info.Mode().IsRegular() && (err == nil || errors.Is(err, io.EOF)) {
		if err := checkKind(head[:n]); err != nil {
			return nil, err
		}
		if sniff(head[:n]) == uncompressed {
			t, err := indexTar(ctx, f, info.Size())
			if err == nil {
				return &Opened{tree: t.top(), h: h, m: &meter{report: p}}, nil
			}
			if !errors.Is(err, errSparse) {
				return nil, err
			}
		}
	}
	return h.HashStream(ctx, f, p)
}

// HashStream hashes a whole tar stream in one pass. Use [Opened.Image] to check each image in it.
func (h *Hasher) HashStream(ctx context.Context, r io.Reader, p Progress) (*Opened, error) {
	m := &meter{report: p}
	t, err := storeStream(ctx, r, h, m)
	if err != nil {
		return nil, err
	}
	return &Opened{tree: t.top(), h: h, m: m, close: func() error { return nil }}, nil
}

// Image finds the image refName in the archive or layout, and verifies its content against its digests.
func (o *Opened) Image(ctx context.Context, refName string) (Passed, error) {
	var p Passed
	var sparse *sparseIndexError
	root, err := o.root(ctx, refName)
	if errors.As(err, &sparse) {
		p, err = o.checkSparse(ctx, sparse, refName)
	} else if err == nil {
		p, err = o.h.Check(ctx, root)
	}
	if err != nil {
		return p, err
	}
	entries, _ := readIndex(o) // older archives have no index.json
	p.Indexes = indexesListing(ctx, o, entries, p.Root.Digest)
	p.Names = o.names(p, entries, refName)
	if refName == "" {
		err = o.checkOnlyImage(ctx, p, entries)
	}
	return p, err
}

func (o *Opened) root(ctx context.Context, refName string) (image.Descriptor, error) {
	if _, isDir := o.tree.(dirTree); isDir {
		switch ok, err := isLayout(o); {
		case err != nil:
			return image.Descriptor{}, err
		case ok:
			return readLayoutTree(ctx, o, refName, o.h, o.m)
		}
		switch ok, err := exists(o, versionFile); {
		case err != nil:
			return image.Descriptor{}, err
		case ok:
			return readPlainDir(ctx, o, o.h, o.m)
		}
	}
	return readTree(ctx, o, refName, o.h, o.m)
}
