package mirror

import (
	"context"
	"errors"
	"runtime"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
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
func (p *Puller) DiscoverBlob(ctx context.Context, who access.Requester, name string, d digest.Digest) {
	grants := p.deps.Grants
	if grants.isDirect(name, d) {
		return
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return
	}
	downloads := maxChildDownloads
	for _, child := range grants.unblockedChildren(name) {
		if doc, ok := grants.storedDocument(child); ok && !containsBlob(doc, d) {
			continue
		}
		if ref.Digest = child.Digest; !p.HasBlob(child) || !p.mayRead(ctx, who, ref, child.Digest) {
			if downloads--; downloads < 0 {
				continue
			}
			if _, err := p.Document(ctx, who, ref); err != nil {
				p.log.Debug("cannot download a manifest of an index", "ref", ref, "err", err)
				if !errors.Is(err, errdefs.ErrNotFound) {
					downloads = 0 // the others would fail too, but some may be stored
				}
				continue
			}
		}
		if doc, ok := grants.storedDocument(child); ok && containsBlob(doc, d) {
			if err := grants.add(name, child); err != nil {
				p.log.Warn("cannot record a manifest of an index", "digest", child.Digest, "err", err)
			}
			return
		}
	}
}

// unblockedChildren returns the platform manifests listed in the indexes pulled from repository name. It skips
// anything on the blocklist. Manifests for this machine's architecture come first.
func (g *Grants) unblockedChildren(name string) []image.Descriptor {
	var native, others []image.Descriptor
	for _, root := range g.imagesOf(name) {
		if !image.IsIndex(root.MediaType) || g.BlockOf(name, root.Digest) != nil {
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
