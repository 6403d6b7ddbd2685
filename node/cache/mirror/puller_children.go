package mirror

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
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
	index := p.deps.Pulled
	if index.IsDirect(name, d) {
		return
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return
	}
	downloads := maxChildDownloads
	for _, child := range index.UnblockedChildren(name) {
		if lists, isStored := index.Lists(child, d); isStored && !lists {
			continue
		}
		if ref.Digest = child.Digest; !p.HasBlob(child) || !p.MayRead(ctx, who, ref, child.Digest) {
			if downloads--; downloads < 0 {
				continue
			}
			if _, err := p.Document(ctx, who, ref); err != nil {
				p.log.Debug("cannot download a manifest of an index", "ref", ref, "err", err)
				if !errors.Is(err, api.ErrNotFound) {
					downloads = 0 // the others would fail too, but some may be stored
				}
				continue
			}
		}
		if lists, _ := index.Lists(child, d); lists {
			if err := index.Add(name, child); err != nil {
				p.log.Warn("cannot record a manifest of an index", "digest", child.Digest, "err", err)
			}
			p.proveIfMirrored(who, ref, child)
			return
		}
	}
}
