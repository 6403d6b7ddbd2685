package mirror

import (
	"context"
	"errors"
	"runtime"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxChildDownloads bounds the manifests downloaded in search of one blob. Registries count them as pulls.
const maxChildDownloads = 32

// DiscoverBlob finds the platform manifest that references blob d, and records that manifest as pulled so that d can
// be served. It searches the multi-platform indexes pulled from repository name, and skips manifests on the blocklist.
//
// This is needed for clients with a content store. They skip manifests that they already have, and request only the
// index and the layers.
func (p *Puller) DiscoverBlob(ctx context.Context, name string, d digest.Digest) {
	p.discoverBlob(ctx, name, d, func(digest.Digest) bool { return true })
}

// discoverBlob finds the platform manifest that references blob d, records it as pulled, and returns its digest. Of
// the indexes pulled from repository name, it examines only those for which search returns true.
func (p *Puller) discoverBlob(
	ctx context.Context, name string, d digest.Digest, search func(index digest.Digest) bool,
) (manifest digest.Digest, ok bool) {
	grants := p.deps.Grants
	if grants.isDirect(name, d) {
		return "", false
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return "", false
	}
	downloads := maxChildDownloads
	for _, child := range grants.unblockedChildren(name, search) {
		if !p.HasBlob(child) && p.deps.Upstream != nil && downloads > 0 {
			downloads--
			ref.Digest = child.Digest
			if _, err := p.Document(ctx, ref); err != nil && !errors.Is(err, errdefs.ErrNotFound) {
				p.log.Debug("cannot download a manifest of an index", "ref", ref, "err", err)
				downloads = 0 // the others would fail too, but some may be stored
			}
		}
		if doc, ok := grants.storedDocument(child); ok && containsBlob(doc, d) {
			if err := grants.add(name, child); err != nil {
				p.log.Warn("cannot record a manifest of an index", "digest", child.Digest, "err", err)
				return "", false
			}
			return child.Digest, true
		}
	}
	return "", false
}

// unblockedChildren returns the platform manifests listed in the indexes pulled from repository name. It skips
// anything on the blocklist, and indexes for which search returns false. Manifests for this machine's architecture
// come first.
func (g *Grants) unblockedChildren(name string, search func(index digest.Digest) bool) []image.Descriptor {
	var native, others []image.Descriptor
	for _, root := range g.imagesOf(name) {
		if !image.IsIndex(root.MediaType) || g.BlockOf(name, root.Digest) != nil || !search(root.Digest) {
			continue
		}
		index, ok := g.storedDocument(root)
		if !ok {
			continue
		}
		for _, m := range index.Manifests {
			switch {
			case !image.IsManifest(m.MediaType) || g.BlockOf(name, m.Digest) != nil:
			case m.Platform != nil && m.Platform.Architecture == runtime.GOARCH:
				native = append(native, m)
			default:
				others = append(others, m)
			}
		}
	}
	return append(native, others...)
}
