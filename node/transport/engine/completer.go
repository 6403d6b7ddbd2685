package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/distribution/reference"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

const (
	dockerManifestFile = "manifest.json"
	// nameAnnotation holds an image's full name in index.json.
	nameAnnotation = "io.containerd.image.name"
	// sourceAnnotation is the prefix of the annotation in which containerd records where an image came from. The key
	// ends in a registry's host, without the port. The value lists repositories on that host.
	sourceAnnotation = "containerd.io/distribution.source."

	maxArchiveFiles     = 100_000
	maxArchiveDocuments = 64 << 20 // maximum bytes of an archive's JSON files to keep in memory
)

// A dockerManifest is one image in an archive's manifest.json.
type dockerManifest struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// A completer writes the archive of one image, including the blobs that Docker leaves out.
//
// The containerd image store does not download a layer that it has already unpacked from a blob with another
// compression. docker save then omits the config and all layers of that platform, and still reports success.
type completer struct {
	tar      *tar.Writer
	img      Image
	fallback transport.Fallback

	written   map[string]bool   // paths of the files written to the archive so far
	documents map[string][]byte // contents of the archive's small JSON files, by path
	kept      int               // total size of the JSON files held in memory, in bytes
}

func newCompleter(w io.Writer, img Image, fallback transport.Fallback) *completer {
	return &completer{
		tar:       tar.NewWriter(w),
		img:       img,
		fallback:  fallback,
		written:   map[string]bool{},
		documents: map[string][]byte{},
	}
}

// complete copies the Engine's archive from r, and appends the missing blobs. It writes the tar trailer only if the
// archive has every file that docker load needs.
func (c *completer) complete(ctx context.Context, r io.Reader) error {
	if err := c.copyFiles(tar.NewReader(r)); err != nil {
		return fmt.Errorf("copying the Engine's archive: %w", err)
	}
	var listed []dockerManifest
	if err := json.Unmarshal(c.documents[dockerManifestFile], &listed); err != nil {
		// An Engine that fails midway ends the archive, and appends its error message.
		rest, _ := io.ReadAll(io.LimitReader(r, maxLoadMessage)) // the message is optional
		return fmt.Errorf("%w: the Engine's archive has no valid %s, and ends with %q",
			api.ErrIncompleteImage, dockerManifestFile, bytes.Trim(rest, "\x00\r\n"))
	}
	finder := c.fallback.Finder(c.knownOrigins())
	defer finder.Close()
	optional := map[string]bool{} // non-distributable layers
	for _, doc := range c.requiredManifests(listed) {
		if err := c.addBlobs(ctx, finder, doc); err != nil {
			return err
		}
		for _, l := range doc.Layers {
			optional[blobPath(l)] = image.IsForeign(l.MediaType)
		}
	}
	for _, m := range listed {
		for _, name := range append(m.Layers, m.Config) {
			if name = cleanPath(name); !c.written[name] && !optional[name] {
				return fmt.Errorf("%w: its archive has no %.100q", api.ErrMissingBlobs, name)
			}
		}
	}
	return c.tar.Close()
}

// assemble writes an archive of the image with the given manifest, taking every blob from c.fallback instead of from
// Docker. tag is the image's name in the archive, and may be empty.
func (c *completer) assemble(ctx context.Context, manifest image.Descriptor, tag string) error {
	finder := c.fallback.Finder(c.likelyOrigins())
	defer finder.Close()
	if manifest.Size > image.MaxManifest {
		return fmt.Errorf("manifest of %d bytes: %w", manifest.Size, image.ErrTooLarge)
	}
	var content bytes.Buffer
	if err := finder.Copy(ctx, &content, manifest); err != nil {
		return err
	}
	doc, err := image.Parse(manifest.MediaType, content.Bytes())
	if err != nil {
		return err
	}
	if doc.Config == nil {
		return fmt.Errorf("%s has no config: %w", manifest.Digest, image.ErrBadManifest)
	}
	if err := c.addFile(blobPath(manifest), content.Bytes()); err != nil {
		return err
	}
	if err := c.addBlobs(ctx, finder, doc); err != nil {
		return err
	}
	if err := c.addMetadata(manifest, doc, tag); err != nil {
		return err
	}
	return c.tar.Close()
}

// copyFiles copies all entries of r to the output archive, and keeps the small JSON files in c.documents.
func (c *completer) copyFiles(r *tar.Reader) error {
	buffer := make([]byte, 256<<10)
	for len(c.written) < maxArchiveFiles {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := c.tar.WriteHeader(h); err != nil {
			return err
		}
		var content bytes.Buffer
		var w io.Writer = c.tar
		if h.Size <= image.MaxManifest {
			w = io.MultiWriter(w, &content)
		}
		if _, err := io.CopyBuffer(w, r, buffer); err != nil {
			return err
		}
		name := cleanPath(h.Name)
		c.written[name] = true
		if json.Valid(content.Bytes()) {
			if c.kept += content.Len(); c.kept > maxArchiveDocuments {
				break
			}
			c.documents[name] = content.Bytes()
		}
	}
	return fmt.Errorf("too many files: %w", image.ErrTooLarge)
}

// requiredManifests returns the manifests whose blobs the archive must contain: those that its manifest.json lists,
// and those of platforms that Docker has. An archive may also contain manifests of platforms that were never pulled.
func (c *completer) requiredManifests(listed []dockerManifest) (required []*image.Document) {
	for name, content := range c.documents {
		doc, err := image.Parse("", content)
		if err != nil || doc.Config == nil {
			continue
		}
		isListed := func(m dockerManifest) bool {
			return m.Config == blobPath(*doc.Config) && slices.Equal(m.Layers, layerPaths(doc))
		}
		isLocal := func(v variant) bool { return blobPath(v.manifest) == name }
		if slices.ContainsFunc(listed, isListed) || slices.ContainsFunc(c.img.variants, isLocal) {
			required = append(required, doc)
		}
	}
	return required
}

// knownOrigins returns the image's registry references (REPO@DIGEST) that the archive's index.json also records as its
// source. The containerd image store reports such a reference even for a local build, whose name must not be disclosed
// to Docker Hub.
func (c *completer) knownOrigins() []string {
	index, err := image.Parse(ocispec.MediaTypeImageIndex, c.documents[ocispec.ImageIndexFile])
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.img.Origins), func(origin string) bool {
		n, err := reference.ParseDockerRef(origin)
		return err != nil || !slices.ContainsFunc(index.Manifests, func(d image.Descriptor) bool {
			host := (&url.URL{Host: reference.Domain(n)}).Hostname()
			return slices.Contains(strings.Split(d.Annotations[sourceAnnotation+host], ","), reference.Path(n))
		})
	})
}

// likelyOrigins is like knownOrigins, for an image of which Docker exports no archive. If the Engine does not report
// where it pulled the image from, it drops only Docker Hub's references: any local tag without a host looks like one.
func (c *completer) likelyOrigins() []string {
	return slices.DeleteFunc(slices.Clone(c.img.Origins), func(origin string) bool {
		n, err := reference.ParseDockerRef(origin)
		switch {
		case err != nil:
			return true
		case len(c.img.pulledFrom) > 0:
			return !slices.Contains(c.img.pulledFrom, n.Name())
		}
		return reference.Domain(n) == "docker.io"
	})
}

// addBlobs appends the config and the distributable layers of a manifest, unless the archive has them.
func (c *completer) addBlobs(ctx context.Context, from *transport.BlobFinder, doc *image.Document) error {
	for _, d := range append([]image.Descriptor{*doc.Config}, doc.Layers...) {
		if c.written[blobPath(d)] || image.IsForeign(d.MediaType) {
			continue
		}
		if err := c.addHeader(blobPath(d), d.Size); err != nil {
			return err
		}
		if err := from.Copy(ctx, c.tar, d); err != nil {
			return err
		}
	}
	return nil
}

// addMetadata appends index.json, manifest.json and oci-layout to an archive of one manifest. doc is the parsed
// manifest, and tag is the image's name, which may be empty.
func (c *completer) addMetadata(manifest image.Descriptor, doc *image.Document, tag string) error {
	item := dockerManifest{Config: blobPath(*doc.Config), Layers: layerPaths(doc)}
	annotations := map[string]string{}
	if n, err := reference.ParseDockerRef(tag); err == nil {
		item.RepoTags, annotations[nameAnnotation] = []string{tag}, n.String()
	}
	listed, err := json.Marshal([]dockerManifest{item})
	if err != nil {
		return err
	}
	if err := c.addFile(ocispec.ImageIndexFile, image.IndexJSON(manifest, annotations)); err != nil {
		return err
	}
	if err := c.addFile(dockerManifestFile, listed); err != nil {
		return err
	}
	return c.addFile(ocispec.ImageLayoutFile, []byte(image.LayoutJSON))
}

func (c *completer) addFile(name string, content []byte) error {
	if err := c.addHeader(name, int64(len(content))); err != nil {
		return err
	}
	_, err := c.tar.Write(content)
	return err
}

func (c *completer) addHeader(name string, size int64) error {
	c.written[name] = true
	return c.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o444})
}

// cleanPath normalizes a path in an archive. Docker on Windows wrote backslashes.
func cleanPath(name string) string { return path.Clean(strings.ReplaceAll(name, `\`, "/")) }

func blobPath(d image.Descriptor) string { return path.Join(image.BlobPath(d.Digest)...) }

func layerPaths(doc *image.Document) (paths []string) {
	for _, l := range doc.Layers {
		paths = append(paths, blobPath(l))
	}
	return paths
}
