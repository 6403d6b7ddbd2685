package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// PullUpstream resolves a name in another registry, such as "quay.io/org/app:1.0", and records the pull.
// [Puller.OpenUpstream] then reads the image's blobs.
func (p *Puller) PullUpstream(
	ctx context.Context, who access.Requester, req transfers.PullRequest,
) (transfers.Pulled, error) {
	ref, err := upstream.ParseRef(req.Target)
	name := ref.Name()
	if err != nil {
		name = req.Target // pullUpstream fails below, and the pull is listed as failed
	}
	// A request that ends with a login challenge is not a failed pull, because the client will try again. So a client
	// that can log in enters the list of pulls only once the result is known.
	var o *transfers.TrackedPull
	canLogIn := who.Login.Repository() != ""
	if !canLogIn {
		o = p.deps.Fetcher.TrackPull(req, name)
	}
	endPhase := p.deps.Transfers.PullList.StartPhase(o, transfers.PhaseResolve)
	got, err := p.pullUpstream(ctx, who, req)
	if err == nil {
		// Protect the image from eviction until the pull has a lease of its own.
		defer p.deps.Blobs.NewLease().AddImage(got.Root.Digest).Release()
		err = p.checkResolved(ctx, who, req, ref, got)
	} else if ref.Host != "" && who.Role != access.Guest && p.deps.Pulled.BlockOf(name, ref.Digest) == nil {
		p.deps.Transfers.PullList.RecordBypass(req, name, err)
	}
	endPhase()
	err = p.explainOutage(ctx, ref, explainDenial(who, name, err))
	switch {
	case canLogIn && p.deps.Client.Challenge(who, err) != "":
	case req.Peek && req.Client != transfers.SelfClient && err != nil && transfers.CauseOf("", err).IsFault():
		o = p.deps.Transfers.PullList.Begin(req, name) // containerd's pull ends with this HEAD
	case canLogIn:
		o = p.deps.Fetcher.TrackPull(req, name)
	}
	if err == nil {
		p.deps.Transfers.NoteDocument(got.Root.Digest)
		if req.Peek {
			p.proveIfMirrored(who, ref, got.Root)
		} else {
			p.proveLater(who, ref, got.Root)
		}
		o = p.deps.Transfers.PullList.RestartIfChanged(o, req, name, got)
	}
	p.deps.Fetcher.RecordResolved(req, name, o, got, err)
	return got, err
}

// checkResolved returns an error if a pull must be refused now that ref has resolved to the image in got. It
// applies the blocklist and the trust rules. If req asks for it, it also checks that the blobs are available.
func (p *Puller) checkResolved(
	ctx context.Context, who access.Requester, req transfers.PullRequest, ref upstream.Ref, got transfers.Pulled,
) error {
	if err := p.deps.Pulled.CheckBlocked(ref.Name(), got.Root.Digest); err != nil {
		return err
	}
	if err := req.Approve(ctx, got.Root); err != nil {
		return err
	}
	// containerd also reads the manifests of platforms whose layers it does not need.
	mayBeMetadata := ref.Digest != "" && transfers.EngineOf(req.Client) == transfers.ContainerdEngine &&
		len(p.deps.Pulled.IndexesWith(ref.Name(), ref.Digest)) > 0
	if req.Wholly && !req.Peek && !mayBeMetadata {
		return p.ensureBlobs(ctx, who, ref, got)
	}
	return nil
}
