package transport

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"runtime"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// WriteArchive writes an image as a tar that has both an OCI layout and Docker's manifest.json. refName, such as
// "app:1.0", is the name that docker load gives the image; it may be empty.
//
// The OCI layout holds the whole image. manifest.json, which older Dockers use, describes only the given platform,
// which the image must have. If platform is nil, it describes this machine's platform, or else the first.
// manifest.json is omitted for artifacts and for images whose non-distributable layers are missing (see ErrElsewhere),
// so it never names a missing file.
//
// After an error, the output is unusable.
func WriteArchive(ctx context.Context, w io.Writer, root image.Descriptor, refName string, platform *ocispec.Platform, src Source, p Progress) error {
	return archiveAs(ctx, w, root, nameAsSaved(refName), platform, src, p, nil)
}

// WriteDockerArchive is like WriteArchive, but always writes manifest.json. If non-distributable layers are missing,
// it lists no layers, so that docker load and skopeo reject it; a partial list could pass for an image. The OCI layout
// is the same as WriteArchive's.
func WriteDockerArchive(ctx context.Context, w io.Writer, root image.Descriptor, refName string, platform *ocispec.Platform, src Source, p Progress) error {
	return archiveAs(ctx, w, root, nameAsSaved(refName), platform, src, p, withoutLayers)
}

// WriteNamedArchive is like WriteArchive, but stores refName verbatim, so that skopeo finds the image as
// oci-archive:FILE:refName.
func WriteNamedArchive(ctx context.Context, w io.Writer, root image.Descriptor, refName string, platform *ocispec.Platform, src Source, p Progress) error {
	return archiveAs(ctx, w, root, nameAsChosen(refName), platform, src, p, nil)
}

// foreignLayersFunc builds the manifest.json entry for an image that lacks non-distributable layers. If the function
// is nil, manifest.json is omitted.
type foreignLayersFunc func(c *runnableImage, n imageName) *dockerEntry

func withoutLayers(c *runnableImage, n imageName) *dockerEntry {
	return &dockerEntry{dockerItem: dockerItem{Config: blobPath(c.Config.Digest), RepoTags: n.repoTags(), Layers: []string{}}}
}

func archiveAs(
	ctx context.Context, w io.Writer, root image.Descriptor, n imageName, platform *ocispec.Platform, src Source,
	p Progress, elsewhere foreignLayersFunc,
) error {
	if err := writeArchive(ctx, w, root, n.givenTo(root), platform, src, &meter{report: p}, elsewhere); err != nil {
		return fmt.Errorf("writing archive of %s: %w", root.Digest, err)
	}
	return nil
}

func writeArchive(
	ctx context.Context, w io.Writer, root image.Descriptor, n imageName, platform *ocispec.Platform, src Source,
	m *meter, elsewhere foreignLayersFunc,
) error {
	img, err := image.Walk(ctx, root, Documents(src))
	if err != nil {
		return err
	}
	docker, err := describeForDocker(ctx, img.Root, n, platform, src, elsewhere)
	if err != nil {
		return err
	}
	return writeFiles(ctx, w, img, n, docker, src, m)
}

// writeFiles writes img to w as a tar of an OCI layout, under the name n. Unless docker is nil, it adds a
// manifest.json with that entry, for docker load.
func writeFiles(
	ctx context.Context, w io.Writer, img *image.Image, n imageName, docker *dockerEntry, src Source, m *meter,
) error {
	a := &archiveWriter{tar: tar.NewWriter(w), written: make(map[string]bool)}
	if err := a.file(layoutFile, []byte(image.LayoutJSON)); err != nil {
		return err
	}
	if err := a.file(indexFile, image.IndexJSON(img.Root, n.annotations())); err != nil {
		return err
	}
	if docker != nil {
		b, err := json.Marshal([]dockerItem{docker.dockerItem})
		if err != nil {
			return fmt.Errorf("encoding %s: %w", archiveFile, err)
		}
		if err := a.file(archiveFile, b); err != nil {
			return err
		}
	}
	for _, b := range img.Blobs {
		if err := a.blob(ctx, src, b.Descriptor, m); err != nil {
			return err
		}
	}
	if err := docker.writeExtraLayers(ctx, a, src, m); err != nil {
		return err
	}
	if p, ok := src.(Arriving); ok {
		if err := p.Accepted(); err != nil {
			return err
		}
	}
	return a.tar.Close()
}

// dockerItem is one image's entry in an archive's manifest.json, in the form that docker save writes.
type dockerItem struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// dockerEntry is a manifest.json entry, with the layers that it needs in addition to the image's blobs.
type dockerEntry struct {
	dockerItem
	zstdLayers []zstdLayer
	foreign    []image.Descriptor
}

// describeForDocker builds the entry for root in Docker's manifest.json. If non-distributable layers are missing, the
// callback elsewhere builds it, and an OCI artifact causes api.ErrArtifact. If elsewhere is nil, both of these cases
// return nil, nil.
func describeForDocker(
	ctx context.Context, root image.Descriptor, n imageName, platform *ocispec.Platform, src Source,
	elsewhere foreignLayersFunc,
) (*dockerEntry, error) {
	m, err := selectPlatform(ctx, root, platform, Documents(src))
	if err != nil {
		switch {
		case platform != nil || !errors.Is(err, image.ErrNoPlatform):
		case elsewhere != nil:
			return nil, fmt.Errorf("%w: %w", api.ErrArtifact, err)
		default:
			return nil, nil
		}
		return nil, err
	}
	c, err := readRunnableImage(ctx, m, src)
	switch {
	case errors.Is(err, ErrElsewhere) && elsewhere != nil:
		return elsewhere(c, n), nil
	case errors.Is(err, api.ErrArtifact) && elsewhere != nil:
		return nil, err
	case errors.Is(err, api.ErrArtifact), errors.Is(err, ErrElsewhere):
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return newDockerEntry(c, n, Omissions{}), nil
}

// newDockerEntry returns the manifest.json entry of c. It lists all layers, including those that omit leaves out.
func newDockerEntry(c *runnableImage, n imageName, omit Omissions) *dockerEntry {
	p := &dockerEntry{dockerItem: dockerItem{
		Config:   blobPath(c.Config.Digest),
		RepoTags: n.repoTags(),
		Layers:   make([]string, 0, len(c.Layers)),
	}}
	for i, layer := range c.Layers {
		name, isWritten := blobPath(layer.Digest), i >= omit.BaseLayers
		switch {
		case isZstd(layer.MediaType) && omit.Zstd != ZstdCompressed:
			name = blobPath(c.diffIDs[i])
			if isWritten {
				p.zstdLayers = append(p.zstdLayers, zstdLayer{layer: layer, diffID: c.diffIDs[i]})
			}
		case image.IsForeign(layer.MediaType) && isWritten:
			p.foreign = append(p.foreign, layer)
		}
		p.Layers = append(p.Layers, name)
	}
	return p
}

// writeExtraLayers writes the non-distributable and decompressed zstd layers that manifest.json refers to.
func (p *dockerEntry) writeExtraLayers(ctx context.Context, a *archiveWriter, src Source, m *meter) error {
	if p == nil {
		return nil
	}
	for _, d := range p.foreign {
		if err := a.blob(ctx, src, d, m); err != nil {
			return err
		}
	}
	for _, t := range p.zstdLayers {
		if err := a.decompressedLayer(ctx, src, t); err != nil {
			return err
		}
	}
	return nil
}

// runnableImage is the manifest of an image that can be run.
type runnableImage struct {
	*image.Document
	diffIDs []digest.Digest // digests of the uncompressed layers, in order
}

// Loadable returns the manifest and config that docker load would use, selecting the platform as WriteArchive does. It
// returns api.ErrArtifact for an artifact, and ErrElsewhere if non-distributable layers are missing.
func Loadable(ctx context.Context, root image.Descriptor, platform *ocispec.Platform, src Source) (manifest, config image.Descriptor, err error) {
	manifest, err = selectPlatform(ctx, root, platform, Documents(src))
	if err != nil {
		return manifest, config, err
	}
	c, err := readRunnableImage(ctx, manifest, src)
	if err != nil {
		return manifest, config, err
	}
	return manifest, *c.Config, nil
}

// readRunnableImage reads a container image's manifest and diff ids. The result is also valid if the error is
// ErrElsewhere.
func readRunnableImage(ctx context.Context, m image.Descriptor, src Source) (*runnableImage, error) {
	doc, err := readManifest(ctx, m, Documents(src))
	if err != nil {
		return nil, err
	}
	if !isImageConfig(doc.Config.MediaType) {
		return nil, api.ErrArtifact
	}
	config, err := Documents(src)(ctx, *doc.Config)
	if err != nil {
		return nil, err
	}
	if !hasRootFS(config) {
		return nil, api.ErrArtifact // older helm and oras write the config {}
	}
	diffIDs, err := parseDiffIDs(config)
	if err != nil || len(diffIDs) != len(doc.Layers) {
		return nil, fmt.Errorf("config %s does not describe the layers: %w", doc.Config.Digest, errors.Join(image.ErrBadManifest, err))
	}
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) {
			continue
		}
		if _, err := src.Stat(l.Digest); err != nil {
			return &runnableImage{doc, diffIDs}, fmt.Errorf("layer %s: %w", l.Digest, ErrElsewhere)
		}
	}
	return &runnableImage{doc, diffIDs}, nil
}

// selectPlatform finds the manifest for a platform: exactly the one given or,
// with nil, the one best suited to this machine.
func selectPlatform(ctx context.Context, root image.Descriptor, platform *ocispec.Platform, get image.Getter) (image.Descriptor, error) {
	if platform != nil {
		return image.Select(ctx, root, *platform, get)
	}
	// Use linux on every OS, since Docker runs in a Linux virtual machine elsewhere.
	d, err := image.Select(ctx, root, ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}, get)
	if errors.Is(err, image.ErrNoPlatform) {
		return image.Select(ctx, root, ocispec.Platform{}, get)
	}
	return d, err
}

func readManifest(ctx context.Context, d image.Descriptor, get image.Getter) (*image.Document, error) {
	b, err := get(ctx, d)
	if err != nil {
		return nil, err
	}
	return image.Parse(d.MediaType, b)
}

func isImageConfig(mediaType string) bool {
	return mediaType == ocispec.MediaTypeImageConfig || mediaType == image.MediaTypeDockerConfig
}

// archiveWriter writes a reproducible tar, without timestamps or owners. It writes each file only once, after the
// entries for its parent directories.
type archiveWriter struct {
	tar     *tar.Writer
	written map[string]bool
}

func (a *archiveWriter) header(name string, size int64) error {
	if err := a.dir(path.Dir(name)); err != nil {
		return err
	}
	a.written[name] = true
	return a.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644, ModTime: time.Unix(0, 0)})
}

func (a *archiveWriter) dir(name string) error {
	if name == "." || a.written[name] {
		return nil
	}
	if err := a.dir(path.Dir(name)); err != nil {
		return err
	}
	a.written[name] = true
	return a.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755, ModTime: time.Unix(0, 0)})
}

func (a *archiveWriter) file(name string, b []byte) error {
	if err := a.header(name, int64(len(b))); err != nil {
		return err
	}
	_, err := a.tar.Write(b)
	return err
}

func (a *archiveWriter) blob(ctx context.Context, src Source, d image.Descriptor, m *meter) error {
	if a.written[blobPath(d.Digest)] {
		return nil
	}
	if err := a.header(blobPath(d.Digest), d.Size); err != nil {
		return err
	}
	return copyVerified(ctx, a.tar, src, d, m)
}

// decompressedLayer writes a zstd layer decompressed. It decompresses twice, because the tar header needs the size
// first.
func (a *archiveWriter) decompressedLayer(ctx context.Context, src Source, t zstdLayer) error {
	name := blobPath(t.diffID)
	if a.written[name] {
		return nil
	}
	size, err := t.copy(ctx, io.Discard, src)
	if err != nil {
		return err
	}
	if err := a.header(name, size); err != nil {
		return err
	}
	_, err = t.copy(ctx, a.tar, src)
	return err
}
