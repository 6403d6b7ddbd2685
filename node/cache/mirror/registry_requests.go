package mirror

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// noteBlobAnswer records the registry's answer to who's request for blob d, so that a refusal withdraws this node's
// permits and a success restores them. It does nothing unless the request relies on the node's own login.
func (p *Puller) noteBlobAnswer(who access.Requester, ref upstream.Ref, d digest.Digest, answer error) {
	if p.usesNodePermits(who, ref) {
		if err := p.recordBlobAccess(ref, d, answer); err != nil {
			p.log.Warn("cannot save the result of a registry access check", "ref", ref, "err", err)
		}
	}
}

// requestBlob requests a range of blob d from ref's registry on behalf of who.
func (p *Puller) requestBlob(
	ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest, from, to int64,
) (body io.ReadCloser, origin access.Origin, err error) {
	ids := p.deps.Client.blobIdentities(who, ref, d)
	sent, err := p.deps.Client.ask(ctx, ids, ref, func(ctx context.Context, r access.Registry) (err error) {
		body, err = r.Blob(ctx, ref, d, from, to)
		return err
	})
	p.noteBlobAnswer(who, ref, d, err)
	if err != nil {
		return nil, origin, err
	}
	return body, access.OriginOf(ctx, p.deps.Registries, ref, sent), nil
}

// countUpstream counts n bytes from ref's registry that are not part of a layer's download.
func (p *Puller) countUpstream(ref upstream.Ref, n int64) {
	p.upstreamStats.bytes.Add(n)
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Upstream: n})
}
