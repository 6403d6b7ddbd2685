package authorlog

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
)

// This node gives the DHT a head of its own log only once a peer has the entries. Package notices says why.

const (
	// offerPause is the least time between two offers of a head that is not urgent.
	offerPause = 2 * time.Second
	// maxOwnLogReaders limits the peers that are asked at once whether they have stored this node's log.
	maxOwnLogReaders = 16
)

// usesDHT reports whether this network keeps heads in the DHT.
func (syncer *Syncer) usesDHT() bool {
	return syncer.deps.Router != nil && !syncer.deps.Catalog.IsPrivate()
}

// IsCopied reports whether the DHT may learn of the first size entries of this node's log, because a head for the DHT
// covers them. That is always so in a private network, whose nodes keep all logs.
func (syncer *Syncer) IsCopied(size uint64) bool {
	st := syncer.deps.Validator.notices.Status(syncer.deps.Me.ID)
	return !syncer.usesDHT() || size <= 1 || (st.Head.Rank >= size && st.Head.Keys >= st.Log.Keys)
}

// expectCopyAt schedules confirmCopy for p.
func (syncer *Syncer) expectCopyAt(p peer.ID) {
	select {
	case syncer.ownLogReaders <- p:
	default: // one copy is enough
	}
}

// confirmCopiesLoop calls confirmCopy for the scheduled peers, until ctx ends.
func (syncer *Syncer) confirmCopiesLoop(ctx context.Context) {
	var g errgroup.Group
	g.SetLimit(maxOwnLogReaders)
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case p := <-syncer.ownLogReaders:
			g.Go(func() error { syncer.confirmCopy(ctx, p); return nil })
		}
	}
	_ = g.Wait() // no call returns an error
}

// confirmCopy asks p for the head of its copy of this node's log, and schedules an offer of it. It asks again for a
// while, because p may still be downloading. A full node downloads entries too, but does not store them.
func (syncer *Syncer) confirmCopy(ctx context.Context, p peer.ID) {
	ctx, cancel := context.WithTimeout(ctx, fetchLogTimeout)
	defer cancel()
	fetch, size := LogFetch{Syncer: syncer, Author: syncer.deps.Me.ID, From: p}, syncer.LocalSize(ctx, syncer.deps.Me.ID)
	for try := 0; ctx.Err() == nil && !syncer.IsCopied(size); try++ {
		head, err := fetch.requestHead(ctx)
		if err == nil {
			_, err = syncer.deps.Ledger.Check(head)
		}
		if err == nil && !syncer.IsCopied(head.Index+1) {
			syncer.Notices.AddOwnHead(head)
			wake(syncer.ownLogCopied)
		}
		retry.Sleep(ctx, catchUpBackoff.Delay(try))
	}
}

// offerOwnLoop offers this node's head to the DHT whenever a peer has stored more of its log, until ctx ends.
func (syncer *Syncer) offerOwnLoop(ctx context.Context) {
	for awaitSignal(ctx, syncer.ownLogCopied) {
		syncer.Notices.Offer(ctx, syncer.deps.Me.ID)
		retry.Sleep(ctx, offerPause)
	}
}

// OfferIfUrgent updates the DHT at once if p, a new entry of this node's log, is a revocation or a key change.
func (syncer *Syncer) OfferIfUrgent(ctx context.Context, p *ledger.Proved) {
	if isUrgent(p) {
		syncer.offerOwn(ctx)
	}
}

// offerOwn gives the DHT the notices of this node's own log, once that has a signature.
func (syncer *Syncer) offerOwn(ctx context.Context) {
	me, store := syncer.deps.Me.ID, syncer.deps.Validator.notices
	size := store.Status(me).Log.Rank
	if size <= 1 || !syncer.usesDHT() {
		return
	}
	head, err := syncer.deps.Ledger.Prove(ctx, me, size-1)
	if err == nil && isUrgent(head) {
		syncer.Notices.AddOwnHead(head)
	}
	offer := syncer.Notices.Offer(ctx, me)
	offer.Wait(ctx)
	st := store.Status(me)
	if err == nil && st.Log.Keys > st.Head.Keys { // the DHT lacks an earlier change of keys, which only a head carries
		syncer.Notices.AddOwnHead(head)
		syncer.Notices.Offer(ctx, me).Wait(ctx)
	}
	for _, p := range offer.Sources(st.Head) {
		syncer.expectCopyAt(p)
	}
}
