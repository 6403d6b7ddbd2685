package imagediff

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream"
)

// isSameStored reports whether the second image of the pair is just the first under another name, rather than a
// rebuild. A reproducible build has equal digests too, so the result depends on where the second image comes from.
func (c *Comparer) isSameStored(ctx context.Context, sides [2]openImage, pair [2]platform) (bool, error) {
	if same, err := haveSameID(ctx, sides, pair); !same {
		return false, err
	}
	source := sides[1].source
	transport, name, _ := strings.Cut(source, ":")
	switch {
	case source == "":
		return true, nil
	case !trustpolicy.IsSource(source):
		name = source
	case transport != images.EngineTransport:
		return transport == "blobs" || transport == "docker", nil // other transports read files
	}
	if c.deps.EngineNames == nil {
		return false, nil
	}
	id, names, err := c.deps.EngineNames(ctx, name)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(names, func(name string) bool { return c.isNameOf(ctx, name, sides[0]) }) {
		return true, nil
	}
	return images.WasLoaded(c.deps.Storage, id)
}

// haveSameID reports whether two platform manifests have the same config digest, which survives when Docker
// recompresses the layers.
func haveSameID(ctx context.Context, sides [2]openImage, pair [2]platform) (bool, error) {
	if pair[0].manifest.Digest == pair[1].manifest.Digest {
		return true, nil
	}
	a, err := sides[0].document(ctx, pair[0].manifest)
	if err != nil {
		return false, err
	}
	b, err := sides[1].document(ctx, pair[1].manifest)
	return err == nil && a.Config != nil && b.Config != nil && a.Config.Digest == b.Config.Digest, err
}

// isNameOf reports whether name, an image name in the Docker Engine, refers to img or to its repository.
func (c *Comparer) isNameOf(ctx context.Context, name string, img openImage) bool {
	if t, err := c.deps.Catalog.MovedTarget(name); err == nil {
		found, ok := c.findLocal(ctx, t)
		return ok && (found.name == img.name || found.release.Digest == img.root.Digest)
	}
	name = c.deps.Catalog.Normalize(name)
	if host, _, ok := strings.Cut(name, "/"); !ok || !upstream.IsHost(host) {
		name = "docker.io/" + name
	}
	ref, err := upstream.ParseRef(name)
	return err == nil && ref.Name() == img.name
}
