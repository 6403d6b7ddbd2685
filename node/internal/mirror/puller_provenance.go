package mirror

import (
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Blobs are stored by digest, and anybody can list any digest in a manifest at a registry of their own. So on a node
// whose clients have different logins, a manifest is not enough to read a blob. In this file, ref names a blob by its
// digest and by the repository through which a client asks for it.

// maxProven limits the remembered pairs of repository and blob.
const maxProven = 4096

// markProven records that ref's repository really has the blob.
func (p *Puller) markProven(ref upstream.Ref) {
	if p.deps.Access != nil {
		p.proven.Set(ref.String(), struct{}{})
	}
}

// isProven reports whether the stored blob is known to be public, or to come from ref's registry. It makes no requests.
func (p *Puller) isProven(ctx context.Context, ref upstream.Ref) bool {
	if p.deps.Access == nil || p.deps.Site.IsShared(ref.Digest) {
		return true
	}
	if _, ok := p.proven.Get(ref.String()); ok {
		return true
	}
	// A registry that has sent a blob is trusted to say who else may read it.
	if p.deps.Site.isPrivate(hostOf(ref), ref.Digest) &&
		(p.deps.Restricted.Has(ref) || p.needsLogin(ref) && !p.belongsToOthers(ref)) {
		return true
	}
	return p.deps.Seeder.MayServeBlob(ctx, ref.Digest)
}

// mayUseCache reports whether a client may get the layer or config want from this node's store, its running downloads
// or its neighbours. If not, the client gets only what ref's registry sends.
func (p *Puller) mayUseCache(ctx context.Context, ref upstream.Ref, want image.Descriptor) bool {
	if p.deps.Access == nil {
		return true
	}
	size, err := p.deps.Layers.Stat(ref.Digest)
	switch {
	case err != nil && p.linkIfProven(ctx, ref, want):
		return true
	case err != nil: // no client reads a background download
		return transfers.IsBackground(ctx) || !p.belongsToOthers(ref) && !p.isAwaitedByOthers(ref)
	case p.isProven(ctx, ref):
		return true
	case size != want.Size || p.belongsToOthers(ref):
		return false
	}
	if err := p.probeUpstreamBlob(ctx, ref, want); err != nil {
		p.log.Debug("cannot confirm that a registry has a stored blob", "ref", ref, "err", err)
		return false
	}
	p.recordProof(ref)
	return true
}

// recordProof records that ref's registry has shown the same bytes as the stored blob.
func (p *Puller) recordProof(ref upstream.Ref) {
	p.markProven(ref)
	if p.deps.Restricted.Has(ref) {
		p.deps.Site.markPrivate(hostOf(ref), ref.Digest)
	}
}

// belongsToOthers reports whether the blob is part of a restricted image whose registry does not check requests for
// ref.
func (p *Puller) belongsToOthers(ref upstream.Ref) bool {
	if sent, _ := p.blobPermits.Get(ref.Digest); time.Now().Before(sent.until) && !p.isCheckedBy(ref, sent.host) {
		return !p.deps.Site.IsShared(ref.Digest) // members honour the permit even if the image is evicted here
	}
	return slices.ContainsFunc(p.deps.Restricted.All(), func(owner upstream.Ref) bool {
		if p.isCheckedBy(ref, hostOf(owner)) {
			return false
		}
		_, listed := p.deps.Grants.Granted(owner.Name(), ref.Digest)
		return listed && !p.deps.Site.IsShared(ref.Digest)
	})
}

// isAwaitedByOthers reports whether ref is restricted, and clients that its registry has not checked are waiting for
// the same digest. They would see the bytes of a download.
func (p *Puller) isAwaitedByOthers(ref upstream.Ref) bool {
	if !p.deps.Restricted.Has(ref) {
		return false
	}
	_, leave, found := p.layers.Find(func(l *layerDownload) bool {
		return l.ref.Digest == ref.Digest && !p.isCheckedBy(l.ref, hostOf(ref))
	})
	if found {
		leave()
	}
	return found
}

// isCheckedBy reports whether the registry host approves each request for ref.
func (p *Puller) isCheckedBy(ref upstream.Ref, host string) bool {
	return hostOf(ref) == host && p.deps.Restricted.Has(ref)
}
