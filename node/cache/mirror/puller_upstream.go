package mirror

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Upstream is a client for third-party registries.
type Upstream interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	Manifest(ctx context.Context, ref upstream.Ref) (image.Descriptor, []byte, error)
	Blob(ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64) (io.ReadCloser, error)
}

// IsThirdParty reports whether name belongs to an upstream registry: its first component has a dot or a port, and is
// not an author's name. An author's host may serve such images beside hers.
func (p *Puller) IsThirdParty(name string) bool {
	first, _, ok := strings.Cut(name, "/")
	if !ok || !upstream.IsHost(first) || metainfo.IsMagnet(name) {
		return false
	}
	owner, _ := p.deps.Catalog.OwnerOf(first)
	_, isForeign := p.deps.Catalog.HostedName(name)
	return owner == authorlog.OwnerNone || isForeign
}

// pullUpstream resolves an upstream reference to its root manifest or index. The other blobs are downloaded when they
// are opened.
func (p *Puller) pullUpstream(
	ctx context.Context, who access.Requester, req transfers.PullRequest,
) (transfers.Pulled, error) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil {
		return transfers.Pulled{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if p.deps.Registries == nil {
		return transfers.Pulled{}, api.ErrOffline
	}
	if err := p.deps.Pulled.CheckBlocked(ref.Name(), ref.Digest); err != nil {
		return transfers.Pulled{}, err
	}
	if ref.Digest != "" {
		got, err := p.pullByDigest(ctx, who, ref)
		if was, ok := p.heads.find(req, ref); ok && err == nil {
			got = was.got // keeps the HEAD's stale mark visible in the pull list
		}
		return got, err
	}
	if !req.Peek && !p.deps.Restricted.Has(ref) {
		if got, ok := p.heads.take(req, ref); ok && p.MayRead(ctx, who, ref, got.Root.Digest) {
			return got, nil
		}
	}
	got, err := p.resolveTag(ctx, who, ref)
	if err != nil {
		return transfers.Pulled{}, err
	}
	if !got.Stale.IsZero() {
		p.upstreamStats.stale.Add(1)
	}
	if err := p.addResolved(ref, got); err != nil {
		return transfers.Pulled{}, err
	}
	if req.Peek {
		p.heads.add(req, ref, got)
	}
	return got, nil
}

func (p *Puller) pullByDigest(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	who, err := p.checkAccess(ctx, who, ref, access.Resolve)
	if err != nil {
		return transfers.Pulled{}, err
	}
	root, err := p.Document(ctx, who, ref)
	if err != nil {
		return transfers.Pulled{}, err
	}
	if err := p.CheckRepository(ctx, who, ref); err != nil {
		return transfers.Pulled{}, err
	}
	return transfers.Pulled{Root: root}, p.deps.Pulled.Add(ref.Name(), root)
}
