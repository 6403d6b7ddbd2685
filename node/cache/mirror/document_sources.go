package mirror

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// joinPause is how long a node that has just started waits before it asks its neighbours for a document again. It may
// not have connected to its members yet.
const joinPause = 250 * time.Millisecond

// waiverSearchInterval is how often a pull that may get a waiver asks its neighbours while the registry is silent. It
// is shorter than [Puller.searchInterval], because it takes two requests: the first only makes a member probe the
// registry, and the member gives a waiver once its probes have failed.
const waiverSearchInterval = 4 * time.Second

// fetchByDigest tries nearby nodes before the registry. If the registry fails or stays silent, it asks nearby nodes
// again, including slow and unresponsive ones.
func (p *Puller) fetchByDigest(
	ctx context.Context, who access.Requester, ref upstream.Ref, want *site.Want,
) (fetchedDocument, error) {
	near, found := p.documentFromNeighbours(ctx, ref, want)
	if found {
		return near, nil
	}
	askAll := func(ctx context.Context, upstreamDown bool) bool {
		want.SetUpstreamDown(upstreamDown)
		want.AskAll()
		near, found = p.documentFromNeighbours(ctx, ref, want)
		return found
	}
	interval := p.searchInterval(ref)
	if p.deps.Waivers.Concern(who, ref) {
		interval = min(interval, waiverSearchInterval)
	}
	waiting, stop := cancelWhen(ctx, tags.ErrRegistrySilent, interval, func(ctx context.Context) bool {
		return askAll(ctx, true)
	})
	doc, err := p.fetchDocumentHedged(waiting, who, ref)
	stop()
	if err == nil || (access.IsRefusal(err) && !p.deps.Answers.IsPartOfOutage(ref, err)) {
		return doc, err
	}
	if !found {
		// Other members may be waiting for this node to download the document. Release them, and ask again with a Want
		// that they cannot see. Otherwise this node could choose one of them as its source, and each would wait for the
		// other.
		want = want.Withdraw()
		for !askAll(ctx, upstream.IsAway(err)) && p.deps.Site.IsJoining() && retry.Sleep(ctx, joinPause) {
		}
	}
	if found {
		return near, nil
	}
	return doc, err
}

// documentFromNeighbours downloads and verifies the manifest or index ref.Digest.
func (p *Puller) documentFromNeighbours(ctx context.Context, ref upstream.Ref, want *site.Want) (fetchedDocument, bool) {
	b, origin := want.DownloadDocument(ctx)
	d, err := describeDocument(ref.Digest, b)
	if err != nil {
		return fetchedDocument{}, false
	}
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Neighbours: d.Size})
	return fetchedDocument{Descriptor: d, data: b, origin: origin}, true
}
