package authorlog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

// An author whose data directory is an old copy would sign a second history with
// the next word. Therefore nothing is appended to the log of this author after a
// start before others were asked how much of it they have seen: the peers, who
// give what is missing here, and the witnesses of the policy, who say its size.
//
//	another node signs with the same key             nothing is signed (ErrCopied)
//	a peer has more, and it continues the log here   it is taken, and signing goes on
//	a peer shows more, and nobody gives it           nothing is signed (ErrBehind)
//	a peer has another history                       the log is frozen: two were signed
//	a witness has seen more, and no peer has it      nothing is signed (ErrBehind)
//	a witness has seen another history               nothing is signed (ErrDiverged)
//	no witness of a policy with a quorum answers     nothing is signed (ErrUnwitnessed)
//	nobody answers, and no quorum is wanted          signing goes on
//
// After that some peers are asked before each word, briefly: see glance. Data that was
// restored with dockchain restore wants more: see Restoration.

const (
	// maxOwnLogPeers bounds the peers asked for this author's log at once, ownLogTimeout
	// the wait for their answers and for those of the witnesses.
	maxOwnLogPeers = 16
	ownLogTimeout  = 5 * time.Second
	// knownPeerTimeout is how long the first word after a start waits for one of the
	// peers known from before.
	knownPeerTimeout = 5 * time.Second
)

type ignoreMissingKey struct{}

// EnsureReady is called before anything is signed. In a private network it has the log say whose it is.
func (signer *Signer) EnsureReady(ctx context.Context) error {
	if err := signer.ensureLogComplete(ctx); err != nil {
		return err
	}
	return signer.signMembership(ctx)
}

// ensureLogComplete wants the log of this author to be whole, and nobody else to sign with its key. It asks thoroughly once
// after a start and when there is doubt, and else briefly.
func (signer *Signer) ensureLogComplete(ctx context.Context) (err error) {
	signer.deps.Witnesses.Own.Mu.Lock()
	defer signer.deps.Witnesses.Own.Mu.Unlock()
	defer func() {
		signer.UpdateIdentity()
		err = signer.Restoration.orReplaced(err)
	}()
	if err := signer.Restoration.confirmLogSize(ctx); err != nil {
		return err
	}
	if signer.deps.Witnesses.Own.Complete {
		left, err := signer.checkSoleSigner(ctx)
		if err != nil {
			return err
		}
		if !left {
			return signer.quickCheck(ctx)
		}
		signer.deps.Witnesses.Own.Complete = false // what the other one signed is to be taken in
	}
	if err := signer.syncOwnLog(ctx); err != nil {
		if ctx.Value(ignoreMissingKey{}) == nil || !errors.Is(err, errdefs.ErrBehind) && !errors.Is(err, errdefs.ErrDiverged) {
			return err
		}
		signer.log.Warn("signing without entries that others have seen of this author's log", "err", err)
		return nil
	}
	signer.deps.Witnesses.Own.Complete = true
	return nil
}

func (signer *Signer) syncOwnLog(ctx context.Context) error {
	if signer.deps.Net == nil {
		if signer.requiresQuorum() {
			return fmt.Errorf("%w: only a running node can ask them", errdefs.ErrUnwitnessed)
		}
		return nil
	}
	if err := signer.fetchRest(ctx); err != nil {
		return err
	}
	signer.awaitKnownPeers(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { signer.findCopies(ctx) })
	behind := signer.syncFromPeers(ctx)
	wg.Wait()
	if _, err := signer.checkSoleSigner(ctx); err != nil {
		return err
	}
	if err := errors.Join(behind, signer.reconcileKeys()); err != nil {
		return err
	}
	if signer.deps.Validator.IsFrozen(signer.deps.Me.ID) {
		return nil // the ledger refuses, and says why
	}
	return signer.checkWitnessedSize(ctx)
}

// requiresQuorum reports whether this author's policy wants cosignatures.
func (signer *Signer) requiresQuorum() bool {
	return signer.deps.Validator.Rule.Policy != nil && signer.deps.Validator.Rule.Policy.Quorum != "none" && len(signer.deps.Validator.Rule.Policy.Witnesses) > 0
}

// fetchRest wants somebody to be asked for the rest of a log that was lost here and begun
// again: a node with a new database knows no peer yet, and its first word would begin a
// second history.
func (signer *Signer) fetchRest(ctx context.Context) error {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil || !signer.deps.Me.Again || head.Size > 1 || signer.deps.Syncer.FetchRest(ctx, signer.deps.Me.ID) {
		return err
	}
	return fmt.Errorf("%w: the data directory was lost, and no node that may have the rest of the log answers", errdefs.ErrBehind)
}

// awaitKnownPeers waits a moment for a node that was just started to find one of
// the peers that it had.
func (signer *Signer) awaitKnownPeers(ctx context.Context) {
	known, err := signer.deps.Store.Peers()
	if err != nil || len(known) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, knownPeerTimeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for len(signer.deps.Net.Connected()) == 0 {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// syncFromPeers fetches from peers what they have of this author's log and is
// missing here. A peer who has made it up is blamed for it and changes nothing.
func (signer *Signer) syncFromPeers(ctx context.Context) error {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	asked := signer.ownLogPeers()
	more := make(chan peer.ID, len(asked))
	ask, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, p := range asked {
		wg.Go(func() {
			if other, _ := signer.peerHeadDiffers(ask, p, head); other {
				more <- p
			}
		})
	}
	wg.Wait()
	close(more)
	var from []peer.ID
	for p := range more {
		from = append(from, p)
	}
	return signer.fetchOwnLog(ctx, from)
}

// ownLogPeers are those that are asked for this author's log.
func (signer *Signer) ownLogPeers() []peer.ID {
	var out []peer.ID
	ranked := signer.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(signer.deps.Net.Connected()))
	for _, s := range ranked[:min(len(ranked), maxOwnLogPeers)] {
		if p, err := peer.Decode(s); err == nil {
			out = append(out, p)
		}
	}
	return out
}

// fetchOwnLog fetches what peers say they have more of this author's log. Of one that shows
// an entry with this author's signatures it is true: then nothing may be signed before
// it is here.
func (signer *Signer) fetchOwnLog(ctx context.Context, from []peer.ID) error {
	known := uint64(0)
	for _, p := range from {
		ask, cancel := context.WithTimeout(ctx, ownLogTimeout)
		size, err := signer.deps.Syncer.ProvenSize(ask, signer.deps.Me.ID, p)
		cancel()
		if err == nil {
			known = max(known, size)
			err = signer.deps.Syncer.CatchUp(ctx, signer.deps.Me.ID, p)
		}
		if err != nil {
			signer.quickChecks.markSlow(p)
			signer.log.Debug("not caught up", "peer", p, "author", signer.deps.Me.ID, "err", err)
		}
	}
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil || head.Size >= known || signer.deps.Validator.IsFrozen(signer.deps.Me.ID) {
		return err
	}
	return fmt.Errorf("%w: %d entries, and this node has %d", errdefs.ErrBehind, known, head.Size)
}

// peerHeadDiffers reports whether a peer says that it has another log of this author
// than the one here or its beginning, and whether it has any.
func (signer *Signer) peerHeadDiffers(ctx context.Context, p peer.ID, head ledger.Head) (other, any bool) {
	parts, err := signer.deps.Syncer.RequestParts(ctx, p, reconcile.Pull{MaxBytes: 1, Wants: []reconcile.Want{{Author: signer.deps.Me.ID, From: head.Size}}})
	if err != nil {
		return false, false
	}
	a := parts[0]
	return a.Size > head.Size || a.Size == head.Size && noteText(a.Checkpoint) != noteText(head.Checkpoint), a.Size > 0
}

// noteText is what signatures of a checkpoint are over.
func noteText(signed []byte) string {
	n, err := note.Parse(signed)
	if err != nil {
		return ""
	}
	return n.Text
}

// reconcileKeys puts the keys in their places, in case that what was caught up with
// changes them. The caller is about to sign.
func (signer *Signer) reconcileKeys() error {
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil || signer.deps.Me.Files == nil || keys.Has(signer.deps.Me.Key.Public()) {
		return err
	}
	key, err := signer.deps.Me.Files.Settle(keys)
	if err == nil {
		signer.SetKey(key)
	}
	return err
}

// checkWitnessedSize asks all witnesses of the policy for the size of this
// author's log that they have seen, by having the newest checkpoint cosigned.
func (signer *Signer) checkWitnessedSize(ctx context.Context) error {
	if len(signer.deps.Witnesses.Set.Clients) == 0 {
		if signer.requiresQuorum() {
			return fmt.Errorf("%w: the policy has no addresses for them", errdefs.ErrUnwitnessed)
		}
		return nil
	}
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	answers := make(chan error, len(signer.deps.Witnesses.Set.Clients))
	for _, w := range signer.deps.Witnesses.Set.Clients {
		go func() {
			_, err := w.Cosign(ctx, head.Checkpoint, func(ctx context.Context, older, newer uint64) ([]tlog.Hash, error) {
				return signer.deps.Ledger.ProveConsistency(ctx, signer.deps.Me.ID, older, newer)
			})
			answers <- err
		}()
	}
	answered := false
	var forbids, failed error
	for range signer.deps.Witnesses.Set.Clients {
		err := <-answers
		switch {
		case errors.Is(err, witness.ErrAhead):
			forbids = errors.Join(forbids, fmt.Errorf("%w: %w, and this node has %d", errdefs.ErrBehind, err, head.Size))
		case errors.Is(err, witness.ErrFork), errors.Is(err, witness.ErrInconsistent):
			forbids = errors.Join(forbids, fmt.Errorf("%w: %w", errdefs.ErrDiverged, err))
		case err == nil, errors.Is(err, witness.ErrUnknownLog), errors.Is(err, witness.ErrUntrusted):
			answered = true
		default:
			failed = errors.Join(failed, err)
		}
	}
	switch {
	case forbids != nil:
		return forbids
	case !answered && signer.requiresQuorum():
		return fmt.Errorf("%w: %w", errdefs.ErrUnwitnessed, failed)
	}
	return nil
}
