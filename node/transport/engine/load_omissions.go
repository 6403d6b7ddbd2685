package engine

import (
	"cmp"
	"context"
	"slices"
	"strings"

	imagetypes "github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"
	"github.com/moby/moby/client/pkg/versions"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/transport"
)

// bytesPerQuestion is how many bytes of layers are cheaper to send than to ask the Engine about one image.
const bytesPerQuestion = 512 << 10

// omissions returns the files of a that the Engine does not seem to need. name is the image's name, and may be empty.
// If the Engine does not answer, fewer files are left out.
func (e *Engine) omissions(
	ctx context.Context, a *transport.SparseArchive, name string, isContainerd bool,
) transport.Omissions {
	omit := transport.Omissions{Zstd: e.zstdForm(ctx, a)}
	switch {
	case a.SizeAbove(0) < bytesPerQuestion:
	case !isContainerd:
		omit.BaseLayers = e.unpackedLayers(ctx, a, name)
	case e.listsManifests(): // an older Engine would not report an incomplete image
		omit.BaseLayers = e.storedLayers(ctx, a)
	}
	return omit
}

// zstdForm returns the form in which the Engine reads the zstd layers of a.
func (e *Engine) zstdForm(ctx context.Context, a *transport.SparseArchive) transport.ZstdForm {
	if !a.HasZstd() {
		return transport.ZstdBoth
	}
	if versions.GreaterThanOrEqualTo(e.api.ClientVersion(), "1.42") {
		return transport.ZstdCompressed
	}
	switch isPodman, err := e.isPodman(ctx); {
	case err != nil:
		return transport.ZstdBoth
	case isPodman:
		return transport.ZstdCompressed
	}
	return transport.ZstdPlain
}

// storedLayers returns how many base layers of a the containerd image store has as blobs. An unpacked layer is not
// enough there, because docker save and docker push need the blob.
func (e *Engine) storedLayers(ctx context.Context, a *transport.SparseArchive) int {
	content, err := e.openContentStore()
	if err != nil {
		return 0
	}
	defer content.Close()
	layers := a.Layers()
	for i, l := range layers {
		if size, err := content.stat(ctx, l.Digest); err != nil || size != l.Size {
			return i
		}
	}
	return len(layers)
}

// unpackedLayers returns how many base layers of a podman or Docker's classic store has. No API lists layers, so it
// inspects images for as long as that is cheaper than sending the rest: first those named like name, and newest first.
func (e *Engine) unpackedLayers(ctx context.Context, a *transport.SparseArchive, name string) (n int) {
	list, err := e.api.ImageList(ctx, client.ImageListOptions{})
	if err != nil {
		return 0
	}
	rank := func(item imagetypes.Summary) int {
		if slices.ContainsFunc(item.RepoTags, func(tag string) bool { return baseName(tag) == baseName(name) }) {
			return 0
		}
		return 1
	}
	slices.SortFunc(list.Items, func(a, b imagetypes.Summary) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Created, a.Created))
	})
	for i, item := range list.Items {
		if int64(i+1)*bytesPerQuestion > a.SizeAbove(n) {
			break
		}
		if img, err := e.inspect(ctx, item.ID); err == nil {
			n = max(n, commonLayers(a.DiffIDs(), img.layers))
		}
	}
	return n
}

// baseName returns the last part of an image name's repository, such as "app" for "localhost:5000/alice/app:1".
func baseName(name string) string {
	base, _, _ := strings.Cut(name[strings.LastIndex(name, "/")+1:], ":")
	return base
}

// commonLayers returns the length of the common prefix of two lists of diff IDs.
func commonLayers(a, b []digest.Digest) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
