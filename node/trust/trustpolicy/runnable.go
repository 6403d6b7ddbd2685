package trustpolicy

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxAttachmentBytes limits how much the node downloads to check that an artifact, such as a signature or SBOM, is not
// a runnable image in disguise.
const maxAttachmentBytes = 256 << 20

// hasAttachmentForm reports whether doc describes an artifact or a list of referrers, rather than an image.
func hasAttachmentForm(doc *image.Document) bool {
	if doc.Kind == image.KindIndex {
		// Clients request each listed manifest, which is checked then. They would not request an embedded one.
		return !slices.ContainsFunc(doc.Manifests, func(m image.Descriptor) bool {
			return m.Platform != nil || m.Data != nil || len(m.URLs) > 0 ||
				(m.ArtifactType == "" && !image.IsIndex(m.MediaType))
		})
	}
	config := doc.Config.MediaType
	var size int64
	for _, blob := range blobsOf(doc) {
		// oras attach gives every file the media type of a tar layer by default.
		isFile := config == ocispec.MediaTypeEmptyJSON && blob.MediaType == ocispec.MediaTypeImageLayer
		size += blob.Size
		if size > maxAttachmentBytes || (image.IsLayer(blob.MediaType) && !isFile) {
			return false
		}
	}
	// An image without layers can still run a program from a volume.
	return len(doc.Layers) > 0 || config == ocispec.MediaTypeEmptyJSON
}

// inspectBlob reads blob from r, and reports whether it may hold a file system or a WebAssembly module. It verifies
// the whole blob's digest, because a registry could send harmless first bytes to the node and the real ones to the
// client.
func inspectBlob(r io.Reader, blob image.Descriptor) (runnable bool, err error) {
	verifier := blob.Digest.Verifier()
	r = io.TeeReader(io.LimitReader(r, blob.Size), verifier)
	runnable = isRunnable(r)
	if _, err := io.Copy(io.Discard, r); err != nil {
		return false, err
	}
	if !verifier.Verified() {
		return false, api.ErrDamaged
	}
	return runnable, nil
}

const (
	gzipMagic    = "\x1f\x8b"
	tarBlockSize = 512
	sniffSize    = 2048 // bytes read to detect a blob's format; covers every magic number in runnableFormats
)

// runnableFormats identifies the formats besides tar that runtimes accept, and compression that could hide them.
var runnableFormats = []struct {
	offset int
	magic  string
}{
	{0, gzipMagic},
	{0, "\x28\xb5\x2f\xfd"},    // zstd
	{1, "\x2a\x4d\x18"},        // zstd, skippable frame
	{0, "\xfd7zXZ"},            // xz
	{0, "BZh"},                 // bzip2
	{0, "\x00asm"},             // WebAssembly
	{1024, "\xe2\xe1\xf5\xe0"}, // EROFS
}

// isRunnable reports whether r may hold a file system or a WebAssembly module. It looks through one level of gzip.
// Media types cannot answer this: older Docker versions unpack a layer of any type.
func isRunnable(r io.Reader) bool {
	content := bufio.NewReader(r)
	head, err := content.Peek(sniffSize)
	if bytes.HasPrefix(head, []byte(gzipMagic)) && !isTar(head) {
		var unzipped *gzip.Reader
		if unzipped, err = gzip.NewReader(content); err != nil {
			return true
		}
		head, err = bufio.NewReader(unzipped).Peek(sniffSize)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return true
	}
	for _, f := range runnableFormats {
		if len(head) > f.offset && bytes.HasPrefix(head[f.offset:], []byte(f.magic)) {
			return true
		}
	}
	return isTar(head)
}

// isTar reports whether head could be the beginning of a tar archive.
func isTar(head []byte) bool {
	if len(head) < tarBlockSize {
		return false
	}
	_, err := tar.NewReader(bytes.NewReader(head[:tarBlockSize])).Next()
	return !errors.Is(err, tar.ErrHeader)
}
