package publish

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// spreadTimeout is how long a command waits for a peer to store its entry, and spreadPoll how often it asks.
	spreadTimeout, spreadPoll = time.Second, 50 * time.Millisecond
	maxSpreadPeers            = 16
)

// Sync makes the keeper's copy of this author's log equal to the local one. Without a keeper, it only asks peers.
func (p *Publisher) Sync(ctx context.Context, req api.SyncRequest) (api.Synced, error) {
	if req.NobodyElse {
		if err := p.deps.Signer.ConfirmKeeper(ctx, req.Keeper); err != nil {
			return api.Synced{}, err
		}
	}
	before, err := p.deps.Ledger.Head(p.deps.Me.ID)
	if err != nil {
		return api.Synced{}, err
	}
	pub, err := p.begin(ctx, nil, api.Way{Keeper: req.Keeper}, transfers.Reporter(nil))
	if err != nil {
		return api.Synced{}, err
	}
	defer pub.close()
	if pub.keeper == nil {
		return api.Synced{Size: before.Size, Copied: p.isCopied(ctx, before, digest.Digest(req.Image))}, nil
	}
	s := pub.keeper
	if signing.UsesProofs(s) { // this node has no entries to hand over
		return api.Synced{Keeper: s.Address, Size: s.Head.Size, Copied: true}, nil
	}
	if root, err := p.deps.Ledger.RootAt(p.deps.Me.ID, s.Head.Size); err != nil || root != s.Head.Root || s.Head.Size < before.Size {
		return api.Synced{}, cmp.Or(p.deps.Signer.CheckSingleKey(false),
			fmt.Errorf("%w: it has not stored your newest entries", api.ErrKeeperRefused))
	}
	if req.From > 0 {
		err = pub.handOver(ctx, req.From)
	}
	return api.Synced{Keeper: s.Address, Size: s.Head.Size, Copied: true}, err
}

// handOver uploads images to the keeper whose releases were signed without it. It covers the releases from the log
// index from on, and skips those whose image is not complete on this node.
func (pub *publication) handOver(ctx context.Context, from uint64) error {
	deps := &pub.publisher.deps
	err := deps.Ledger.EntriesOf(ctx, deps.Me.ID, from, func(e *ledger.Entry) error {
		r := e.Release
		if r == nil || !deps.Inventory.HasComplete(r.Infohash) {
			return nil
		}
		return pub.addImageOf(ctx, r)
	})
	if err == nil {
		// The upload is offered under the name of the last release. That is an image's, because referrers precede their
		// image in the log.
		err = pub.upload(ctx)
	}
	if err != nil {
		return err
	}
	return pub.keeper.Append(ctx, keeper.Batch{})
}

// isCopied reports whether a connected peer says that it has the image root or, if that is "", the log up to head.
func (p *Publisher) isCopied(ctx context.Context, head ledger.Head, root digest.Digest) bool {
	ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
	defer cancel()
	has := func(id peer.ID) bool {
		if root != "" {
			_, err := p.deps.Net.Request(ctx, id, peers.OpLayer, peers.Encode(peers.BlobRequest{Digest: root}))
			return err == nil
		}
		for pause := spreadPoll; ; pause *= 2 { // the entry is on its way
			b, _ := p.deps.Net.Request(ctx, id, peers.OpHead, peers.Encode(peers.HeadRequest{Author: string(head.Author)}))
			if theirs, err := ledger.DecodeProved(b); err == nil && theirs.Index+1 >= head.Size {
				return true
			}
			if !retry.Sleep(ctx, pause) {
				return false
			}
		}
	}
	var isFound atomic.Bool
	var wg sync.WaitGroup
	connected := p.deps.Net.Connected()
	for _, id := range connected[:min(len(connected), maxSpreadPeers)] {
		wg.Go(func() {
			if has(id) {
				isFound.Store(true)
				cancel()
			}
		})
	}
	wg.Wait()
	return isFound.Load()
}
