package authorlog

import (
	"context"
	"errors"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation"
)

// ValidateGossip verifies a gossiped entry before it is passed on: its author's
// signatures, its place in the author's log, and that this log is a
// continuation of the one this node has seen.
func (syncer *Syncer) ValidateGossip(ctx context.Context, from peer.ID, data []byte) Judgement {
	if err := syncer.deps.Quotas.ChargePeer(from, 1, len(data)); err != nil {
		syncer.log.Debug("entry refused", "peer", from, "err", err)
		return Ignore
	}
	p, err := ledger.DecodeProved(data)
	if err != nil {
		syncer.deps.Peers.Penalize(from, reputation.BadSignature)
		return Reject
	}
	entry, err := syncer.deps.Forks.Check(ctx, p)
	var behind *ledger.Behind
	switch {
	case err == nil && syncer.isLatest(entry):
		return Accept // already stored, but other peers may lack it
	case err == nil:
		return Ignore
	case errors.As(err, &behind) && !behind.Keys && syncer.deps.Validator.IsFrozen(behind.Author),
		errors.Is(err, ledger.ErrFork):
		syncer.Notices.AddEntry(p)
		return Ignore
	case errors.As(err, &behind):
		if err := syncer.deps.Quotas.ChargeAuthor(ctx, p); err != nil {
			syncer.log.Debug("entry refused", "author", behind.Author, "err", err)
			syncer.onOverQuota(from, p, behind, err)
			return Ignore
		}
		return Accept
	case errors.Is(err, ledger.ErrSuperseded):
		return Ignore // the sender may not know of the other history
	case !api.IsForgery(err):
		syncer.log.Warn("cannot check an entry", "err", err)
		return Ignore
	default:
		syncer.log.Debug("entry refused", "peer", from, "err", err)
		syncer.deps.Peers.Penalize(from, reputation.BadSignature)
		return Reject
	}
}

// onOverQuota handles a valid gossiped entry p that exceeds its author's quota. Since p may be a revocation, it marks
// the author's stored log as incomplete. If only a rate limit was hit and this node uses the log, it schedules a fetch
// instead. behind says how far the stored log lags p, and err is the quota error.
func (syncer *Syncer) onOverQuota(from peer.ID, p *ledger.Proved, behind *ledger.Behind, err error) {
	var over *OverQuotaError
	if behind.Have == 0 || !errors.As(err, &over) {
		return
	}
	switch isRate := over.Wait > 0; {
	case isRate && syncer.deps.Quotas.IsInUse(behind.Author): // rates do not limit what this node asks for
		syncer.enqueue(syncJob{author: behind.Author, from: from, size: behind.Want})
	case isRate && syncer.deps.Validator.HasRejectedHead(behind.Author): // a flood must not cost a write per entry
	default:
		syncer.deps.Validator.recordRejectedHead(p)
	}
}

// Receive handles a gossiped entry that ValidateGossip accepted. It schedules a fetch of the missing entries from the
// sender.
func (syncer *Syncer) Receive(ctx context.Context, from peer.ID, data []byte) {
	p, err := ledger.DecodeProved(data)
	if err != nil {
		return // ValidateGossip rejects such data
	}
	author := ledger.AuthorIDOf(p.Inception)
	defer syncer.Notices.Hear(author, data)
	if syncer.Deferred.Has(author) {
		if _, c, err := p.Verify(); err == nil {
			syncer.Deferred.record(from, reconcile.Head{Author: author, Size: c.Size, Root: c.Root})
		}
		return
	}
	c := syncJob{author: author, from: from, size: p.Index + 1}
	if head, err := syncer.deps.Ledger.Head(author); err == nil {
		var behind *ledger.Behind
		e, err := syncer.deps.Ledger.Check(p)
		if errors.As(err, &behind) && behind.Keys {
			c.keys = len(p.KeyEvents)
			if e.Type == ledger.TypeRotate || e.Type == ledger.TypeRecover || e.Type == ledger.TypeRetire {
				c.keys++
			}
		} else if p.Index < head.Size {
			syncer.deps.Validator.AdoptCosignatures(ctx, author, p.Checkpoint)
			syncer.Notices.OnLogStored(ctx, author)
			return
		}
		c.gossip = p
		syncer.expectEntry(p, catchUpGrace)
	} else if syncer.leavesOut(ctx, p) {
		e, err := ledger.DecodeEntry(author, p.Index, p.Entry)
		if err == nil && (e.Type == ledger.TypeRevoke || e.Type == ledger.TypeRecover) {
			syncer.relayedRevocations.Set(author, from)
		}
		return
	}
	if len(syncer.deps.Validator.WitnessKeys()) > 0 {
		c.signed = p.Checkpoint // the sender may not have stored the cosignatures
	}
	syncer.enqueue(c)
}

// leavesOut reports whether this node has no space for the unknown log of the gossiped entry p.
func (syncer *Syncer) leavesOut(ctx context.Context, p *ledger.Proved) bool {
	q := syncer.deps.Quotas
	if syncer.isAddressedToMe(p) || syncer.endorsesUsedImage(p) {
		q.State.markPeerInterest(p.Author())
	}
	if q.neededAuthors()[p.Author()] {
		q.State.clearSpaceRefusal(p.Author())
		return false
	}
	return q.State.CachedRefusal(p.Author()) != nil || q.Screen(ctx, p) != nil
}

// isAddressedToMe reports whether p is a question or comment about a repository of this node's author.
func (syncer *Syncer) isAddressedToMe(p *ledger.Proved) bool {
	e, err := ledger.DecodeEntry(p.Author(), p.Index, p.Entry)
	if err != nil {
		return false
	}
	attest, ok := e.Statement.(*ledger.Attest)
	if !ok {
		return false
	}
	talk, ok := ledger.TalkIn(attest)
	return ok && strings.HasPrefix(talk.Repo, string(syncer.deps.Me.ID)+"/")
}

// appendGossip appends the gossiped entry p to its stored log, if no other entry is missing.
func (syncer *Syncer) appendGossip(ctx context.Context, p *ledger.Proved, from peer.ID) error {
	_, head, err := p.Verify()
	if err != nil {
		return err
	}
	if head.Size != p.Index+1 || syncer.LocalSize(ctx, p.Author()) != p.Index {
		return errCheckpointUnavailable
	}
	part := reconcile.Part{Size: head.Size, Leaves: [][]byte{p.Entry}, Checkpoint: p.Checkpoint}
	return syncer.catchUp(ctx, p.Author(), from, &prefetchedPart{from: p.Index, part: part, relayed: true})
}

// isLatest reports whether e is the newest entry of its author's log that this node knows.
func (syncer *Syncer) isLatest(e *ledger.Entry) bool {
	head, err := syncer.deps.Ledger.Head(e.Author)
	return err == nil && e.Index+1 == head.Size
}
