package httpapi

import (
	"context"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// viaKeeper has the calls for which a request can name a keeper.
type viaKeeper interface {
	AppendProposal(ctx context.Context, proposal string, way api.Way) (api.Said, error)
	AttachProof(ctx context.Context, name string, subject image.Descriptor, proof []byte, way api.Way) (digest.Digest, error)
}

// Sync adds the route that exchanges log entries with the keeper.
func (m *Mux) Sync(sync func(context.Context, api.SyncRequest) (api.Synced, error)) {
	handle(m, api.RouteSync, sync)
}

// ViaKeeper adds the routes that append a proposal and attach a proof, with the keeper that the request names.
func (m *Mux) ViaKeeper(keeper viaKeeper, logs logService) {
	handle(m, api.RouteAppendProposal, func(ctx context.Context, p api.AppendParams) (api.Said, error) {
		return keeper.AppendProposal(ctx, p.Body.Proposal, api.Way(p.KeeperParams))
	})
	handle(m, api.RouteAttachProof, func(ctx context.Context, req api.AttachParams) (api.AttachedProof, error) {
		p, err := logs.ProveSignatures(ctx, req.Body.Ref)
		if err != nil {
			return api.AttachedProof{}, err
		}
		subject, err := authorlog.ProvedImage(p)
		if err != nil {
			return api.AttachedProof{}, err
		}
		name, _, _ := strings.Cut(p.Ref, ":")
		d, err := keeper.AttachProof(ctx, name, subject, []byte(p.Proof), api.Way(req.KeeperParams))
		return api.AttachedProof{
			Ref: p.Ref, Subject: subject.Digest.String(), Digest: d.String(), Size: len(p.Proof),
		}, err
	})
}
