package imagediff

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream"
)

// isSameStored reports whether the image sides[1] is just sides[0] under another name, rather than a rebuild. pair
// holds the platform to compare from each. A reproducible build has equal digests too, so an equal image counts as a
// rebuild if it comes from a file, or is in Docker with no sign of having been pulled or loaded there.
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
	case transport != publish.EngineTransport:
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
	return fetch.WasLoaded(c.deps.Storage, id)
}

// haveSameID reports whether the manifests in pair, one from each image in sides, have the same image ID (config
// digest). That ID stays the same when Docker recompresses the layers.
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
