package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Pull resolves a name and returns as soon as the documents of the image are here
// and the verdict on its release is good. Its layers go on arriving: OpenContent
// reads them meanwhile. When they are all here, the verdict is asked for again, on
// the content, and an image that it refuses is not held, given or opened any more.
//
// However many pull the same image, it is fetched once. When all of them leave, the
// fetch goes on for a while.
//
// A name in a third-party registry, "quay.io/org/app:1.0", is resolved there; see
// puller_upstream.go.
func (p *Puller) Pull(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	if p.IsThirdParty(req.Target) {
		ref, err := upstream.ParseRef(req.Target)
		name := ref.Name()
		if err != nil {
			name = req.Target
		}
		o := p.deps.Fetcher.TrackPull(req, name)
		known := p.deps.Transfers.PullList.StartPhase(o, transfers.PhaseResolve)
		got, err := p.pullUpstream(ctx, req)
		if err == nil {
			err = p.checkPublicOnly(ctx, name, got.Root.Digest)
		}
		if err == nil {
			err = p.deps.Grants.checkBlocked(name, got.Root.Digest)
		}
		if err == nil {
			err = req.Approve(ctx, got.Root)
		}
		if err == nil && req.Wholly && !req.Peek {
			err = p.ensureBlobs(ctx, ref, got)
		}
		known()
		if err == nil && !req.Peek {
			p.probeVisibility(name, p.localBlobsOf(got.Root)...)
		}
		if err == nil {
			o = p.deps.Transfers.PullList.RestartIfChanged(o, req, name, got)
		}
		p.recordResolved(req, name, o, got, err)
		return got, err
	}
	t, err := p.deps.Catalog.ParseTarget(req.Target)
	if err != nil {
		return transfers.Pulled{}, err
	}
	o := p.deps.Fetcher.TrackPull(req, authorlog.RepoName(t))
	known := p.deps.Transfers.PullList.StartPhase(o, transfers.PhaseResolve)
	root, err := p.deps.Fetcher.PullReleased(ctx, req, t, o)
	known()
	got := transfers.Pulled{Root: root}
	p.recordResolved(req, authorlog.RepoName(t), o, got, err)
	return got, err
}

// recordResolved has the list of pulls know what a client was told of a name.
func (p *Puller) recordResolved(req transfers.PullRequest, name string, o *transfers.TrackedPull, got transfers.Pulled, err error) {
	if req.Peek && err == nil {
		p.deps.Transfers.PullList.RecordTagLookup(req, name, got.Root.Digest)
	}
	p.deps.Transfers.PullList.SetResolved(o, got, err)
}
