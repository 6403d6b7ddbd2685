package fetch

import (
	"context"
	"errors"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/docfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// hedgeRate is the rate, in bytes per second, below which a small blob is requested from a second peer. It is low,
// because a second request would only slow down a busy link.
const hedgeRate = 16 << 10

// fetchDirect downloads a small blob with a single request, trying peers until one has it or ctx ends.
func (d *download) fetchDirect(ctx context.Context, want digest.Digest, size int64) error {
	return d.fetchSmallUnless(ctx, want, size, func() bool { return d.hasBlob(want, size) })
}

// fetchSmallUnless downloads a small blob from a peer or a server, unless isHere returns true first.
func (d *download) fetchSmallUnless(ctx context.Context, want digest.Digest, size int64, isHere func() bool) error {
	if isHere() {
		return nil
	}
	return d.orFromServer(ctx,
		func(ctx context.Context) error { return d.fetchDirectUnless(ctx, want, size, isHere) },
		func(ctx context.Context, srv *server) error { return d.fetchSmallFrom(ctx, srv, want, size) })
}

// fetchDirectUnless downloads a small blob, even a stored one, unless isHere returns true first.
func (d *download) fetchDirectUnless(ctx context.Context, want digest.Digest, size int64, isHere func() bool) error {
	hedge, release := d.holders.Hedge(d.holders.All, peers.HedgeDelay+time.Duration(size)*time.Second/hedgeRate)
	defer release()
	externalDone := d.external.done
	var last error
	for !isHere() {
		doc, err := peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (docfetch.Document, error) {
			doc, err := d.requestBlob(ctx, p, want, size)
			recordFailure(ctx, d.holders, p, err)
			return doc, err
		})
		if err == nil {
			d.countPeerBytes(doc.Peer, size)
			d.holders.Prefer(doc.Peer)
			err = d.storeBlob(ctx, want, doc.Data)
		}
		if err == nil || api.IsFull(err) {
			return err
		}
		if ctx.Err() == nil && !errors.Is(err, api.ErrPaused) && !errors.Is(err, peers.ErrNoCandidates) {
			last = err
		}
		select {
		case <-hedge.Changed:
		case <-externalDone:
			externalDone = nil
		case <-time.After(peers.LookupInterval):
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), last)
		}
	}
	return nil
}

// requestBlob requests a small blob from p, unless downloads are paused.
func (d *download) requestBlob(
	ctx context.Context, p peer.ID, want digest.Digest, size int64,
) (docfetch.Document, error) {
	if d.fetcher.deps.Pause.Active() {
		return docfetch.Document{}, api.ErrPaused
	}
	return docfetch.New(d.fetcher.deps.Net, d.fetcher.deps.Peers).From(ctx, p, docfetch.Request{
		Op:      peers.OpBlob,
		Body:    peers.Encode(peers.BlobRequest{Digest: want}),
		Digest:  want,
		Size:    &size,
		Timeout: peers.QueryTimeout,
		Penalty: reputation.BadPiece,
		Reward:  true,
	})
}

// storeBlob stores a verified response.
func (d *download) storeBlob(ctx context.Context, want digest.Digest, data []byte) error {
	size := int64(len(data))
	d.report(api.Progress{Step: "fetch", Item: want.String(), Done: size, Total: size, Peers: 1})
	err := d.fetcher.deps.Content.PutDocument(ctx, want, data)
	if api.IsFull(err) && !d.onlyCached {
		err = d.fetcher.deps.Content.FlushDocument(ctx, want)
	}
	if !d.mayOverflow || !api.IsFull(err) {
		return err
	}
	return nil
}
