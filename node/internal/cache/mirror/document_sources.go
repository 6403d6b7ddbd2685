package mirror

import (
	"context"
	"io"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// fetchByDigest tries nearby nodes before the registry. If the registry fails or stays silent, it asks nearby nodes
// again, including slow and unresponsive ones.
func (p *Puller) fetchByDigest(
	ctx context.Context, who access.Requester, ref upstream.Ref, want *Want,
) (fetchedDocument, error) {
	near, found := p.documentFromNeighbours(ctx, ref, want)
	if found {
		return near, nil
	}
	askAll := func(ctx context.Context, upstreamDown bool) bool {
		want.upstreamDown = upstreamDown
		want.AskAll()
		near, found = p.documentFromNeighbours(ctx, ref, want)
		return found
	}
	waiting, stop := cancelWhen(ctx, errRegistrySilent, p.searchInterval(ref), func(ctx context.Context) bool {
		return askAll(ctx, true)
	})
	doc, err := p.fetchDocumentHedged(waiting, who, ref)
	stop()
	if err == nil || isRefusal(err) && !p.isPartOfOutage(ref, err) {
		return doc, err
	}
	if !found {
		// Release the members that wait for this node, and ask with a Want that they cannot see. Otherwise this node
		// could elect one of them, and each would wait for the other.
		want.End()
		want = p.deps.Site.newWant(want.blob, want.terms, nil)
		for !askAll(ctx, upstream.IsAway(err)) && p.deps.Site.isJoining() && retry.Sleep(ctx, minPollPause) {
		}
	}
	if found {
		return near, nil
	}
	return doc, err
}

// documentFromNeighbours downloads and verifies the manifest or index ref.Digest.
func (p *Puller) documentFromNeighbours(ctx context.Context, ref upstream.Ref, want *Want) (fetchedDocument, bool) {
	b, origin := want.readDocument(ctx)
	d, err := describeDocument(ref.Digest, b)
	if err != nil {
		return fetchedDocument{}, false
	}
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Neighbours: d.Size})
	return fetchedDocument{Descriptor: d, data: b, origin: origin}, true
}

// maxCorruptAttempts is how many neighbours may fail to send a manifest or index before the registry is asked.
const maxCorruptAttempts = 3

// readDocument downloads and verifies a small blob. It returns nil if no neighbour delivers it.
func (w *Want) readDocument(ctx context.Context) ([]byte, access.Origin) {
	for range maxCorruptAttempts {
		part := w.OpenFromNeighbour(ctx, 0)
		if part == nil {
			break
		}
		b, err := io.ReadAll(io.LimitReader(part, image.MaxManifest+1))
		_ = part.Close() // read-only
		if err == nil && int64(len(b)) == part.Size && w.blob.Digest.Algorithm().FromBytes(b) == w.blob.Digest {
			part.markVerified()
			w.site.deps.Credit(part.Peer, part.Size)
			return b, part.Origin
		}
		if err == nil {
			part.markCorrupt()
		} else {
			part.markBroken(err)
		}
	}
	return nil, access.Origin{}
}
