package authorlog

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation"
)

// NewerOwnHead returns the head of this node's log that was last seen in the DHT, or nil unless it is ahead of the
// local copy. It asks nobody.
func (syncer *Syncer) NewerOwnHead() *ledger.Proved {
	st := syncer.deps.Validator.notices.Status(syncer.deps.Me.ID)
	if !st.Head.After(st.Log) {
		return nil
	}
	head, _ := ledger.DecodeProved(st.Proof) // the store has decoded it
	return head
}

// IsOwnLogDisputed reports whether this node knows of a fork of its log, which a later entry may have resolved.
func (syncer *Syncer) IsOwnLogDisputed() bool {
	me := syncer.deps.Me.ID
	return syncer.deps.Validator.IsFrozen(me) || syncer.deps.Validator.notices.Status(me).Evidence != nil
}

// RequestOwnHead asks p for the newest entry of this node's log, and verifies it. If it reveals a fork, the log is
// frozen.
func (syncer *Syncer) RequestOwnHead(ctx context.Context, p peer.ID) (*ledger.Proved, error) {
	head, err := (&LogFetch{Syncer: syncer, Author: syncer.deps.Me.ID, From: p}).requestHead(ctx)
	if err != nil {
		return nil, err
	}
	_, err = syncer.deps.Forks.Check(ctx, head)
	if errors.As(err, new(*ledger.Behind)) {
		return head, nil
	}
	if api.IsForgery(err) {
		syncer.deps.Peers.Penalize(p, reputation.BadSignature)
	}
	return head, err
}

// OwnLogHolders returns the reachable nodes that may store this node's log: those that announce it or its newest image,
// and index nodes. A node may be listed twice.
func (syncer *Syncer) OwnLogHolders(ctx context.Context) []peer.ID {
	var holders, indexNodes []peer.ID
	var wg sync.WaitGroup
	wg.Go(func() { holders = slices.Collect(syncer.logHolders(syncer.deps.Me.ID)(ctx)) })
	wg.Go(func() { indexNodes = slices.Collect(syncer.indexNodes(ctx)) })
	wg.Wait()
	return append(holders, indexNodes...)
}
