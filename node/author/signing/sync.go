package signing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// A node that runs on an outdated copy of its data directory would fork its log with the next append. So before the
// first append after a start or an outage, it asks peers and the DHT for missing entries, and the witnesses for the
// log's size:
//
//	another node signs with the same key             refuse to sign (ErrCopied)
//	a peer has entries that extend the local log     fetch them, then sign
//	a head proves more entries, nobody serves them   refuse to sign (ErrBehind)
//	a peer has another history                       freeze the forked log
//	a witness has seen more, and no peer has it      refuse to sign (ErrBehind)
//	a witness has seen another history               refuse to sign (ErrDiverged)
//	a quorum is required, and no witness answers     refuse to sign (ErrUnwitnessed)
//	no quorum is required, and nobody answers        sign
//
// Later appends only run quickCheck. After dockchain restore the checks are stricter; see Restoration.

const (
	// maxOwnLogPeers limits the peers that are queried about this node's log. ownLogTimeout limits the wait for peers
	// and witnesses.
	maxOwnLogPeers = 16
	ownLogTimeout  = 5 * time.Second
	// knownPeerTimeout is how long the first append after a start waits for a previously known peer to connect.
	knownPeerTimeout = 5 * time.Second
)

// fullCheck is the result of asking peers, the DHT and witnesses about this node's log.
type fullCheck struct {
	isComplete   bool   // the local copy lacked no entries
	conflicts    uint64 // how many conflicts peers and witnesses had reported before the check
	onlinePeriod int    // the Syncer.OnlinePeriod in which peers last answered
}

// checkOptions are the exceptions that a change of keys needs from the checks before signing.
type checkOptions struct {
	besideCopy     bool // sign although another node signs with the same key; the copy that changes the keys continues
	withoutMissing bool // abandon entries that others have seen, but that nobody serves
}

// excuses reports whether signing may go on despite err.
func (o checkOptions) excuses(err error) bool {
	return o.withoutMissing && (errors.Is(err, api.ErrBehind) || errors.Is(err, api.ErrDiverged))
}

// EnsureReady returns an error unless it is safe to append to this node's log. In a private network it also appends
// the membership entry if that is missing. Every append does this itself, so call it only to fail early.
func (signer *Signer) EnsureReady(ctx context.Context) error {
	signer.appendMu.Lock()
	defer signer.appendMu.Unlock()
	return signer.ensureReady(ctx, checkOptions{})
}

// ensureReady is EnsureReady for a caller that holds appendMu.
func (signer *Signer) ensureReady(ctx context.Context, opts checkOptions) error {
	if err := signer.ensureLogComplete(ctx, opts); err != nil {
		return err
	}
	return signer.signMembership(ctx)
}

// ensureLogComplete checks that this node has all of its own log and that no other node signs with its key. After a
// start, an outage or a reported conflict, it asks peers, the DHT and witnesses. Otherwise it only waits briefly for
// the first few peers. The caller holds appendMu.
func (signer *Signer) ensureLogComplete(ctx context.Context, opts checkOptions) (err error) {
	signer.deps.Syncer.Deferred.End()
	defer func() {
		signer.updateIdentity()
		err = signer.Restoration.orReplaced(err)
	}()
	if err := signer.Restoration.confirmLogSize(ctx, opts); err != nil {
		return err
	}
	err = signer.updateOwnLog(ctx, opts)
	if err == nil || opts.excuses(err) {
		err = cmp.Or(signer.checkKnownHead(opts), err)
	}
	if opts.excuses(err) {
		signer.log.Warn("signing without entries that others have seen of this author's log", "err", err)
		return nil
	}
	return err
}

// updateOwnLog runs quickCheck if the last full check still holds, and otherwise a full check.
func (signer *Signer) updateOwnLog(ctx context.Context, opts checkOptions) error {
	last := &signer.lastCheck
	conflicts := signer.peerConflicts.Load() + signer.deps.Witnesses.OwnLogConflicts()
	mustAsk := signer.deps.Syncer.HasPeers() && last.onlinePeriod != signer.deps.Syncer.OnlinePeriod()
	if last.isComplete && last.conflicts == conflicts && !mustAsk && signer.checkKnownHead(opts) == nil {
		left, err := signer.checkSoleSigner(ctx, opts)
		if err != nil {
			return err
		}
		if !left { // otherwise, fetch what the departed copy signed
			return signer.quickCheck(ctx)
		}
	}
	err := signer.syncOwnLog(ctx, opts)
	last.isComplete, last.conflicts = err == nil, conflicts
	return err
}

func (signer *Signer) syncOwnLog(ctx context.Context, opts checkOptions) error {
	if !signer.deps.Net.IsOnline() {
		if signer.requiresQuorum() {
			return fmt.Errorf("%w: only a running node can ask them", api.ErrUnwitnessed)
		}
		return signer.fetchRest(ctx)
	}
	if err := signer.fetchRest(ctx); err != nil {
		return err
	}
	signer.awaitKnownPeers(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { signer.findCopies(ctx) })
	period, hadPeers := signer.deps.Syncer.OnlinePeriod(), signer.deps.Syncer.HasPeers()
	wg.Go(func() { signer.deps.Syncer.LookUp(ctx, signer.deps.Me.ID) })
	answered, synced := signer.syncFromPeers(ctx)
	wg.Wait()
	if err := ctx.Err(); err != nil { // the answers are incomplete
		return err
	}
	if hadPeers && answered { // after a suspend, dead connections still look open
		signer.lastCheck.onlinePeriod = period
	}
	if _, err := signer.checkSoleSigner(ctx, opts); err != nil {
		return err
	}
	if err := cmp.Or(synced, signer.reconcileKeys(), signer.checkKnownHead(opts)); err != nil {
		return err
	}
	if signer.deps.Validator.IsFrozen(signer.deps.Me.ID) {
		return nil // the ledger refuses, and says why
	}
	return signer.checkWitnessedSize(ctx)
}

// requiresQuorum reports whether the witness policy requires cosignatures.
func (signer *Signer) requiresQuorum() bool {
	return signer.deps.Validator.Rule.Policy != nil && signer.deps.Validator.Rule.Policy.Quorum != "none" &&
		len(signer.deps.Validator.Rule.Policy.Witnesses) > 0
}

// fetchRest asks peers for the rest of this node's log after the database was lost, and fails if none answers. Such a
// node knows no peers yet, and its first append would fork the log.
func (signer *Signer) fetchRest(ctx context.Context) error {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil || !signer.deps.Me.Again || head.Size > 1 {
		return err
	}
	if !signer.deps.Net.IsOnline() {
		return fmt.Errorf("%w: the database was lost, and only a running node can ask for the rest of the log", api.ErrBehind)
	}
	if answered := signer.deps.Syncer.FetchRest(ctx, signer.deps.Me.ID); answered {
		return nil
	}
	return fmt.Errorf("%w: the data directory was lost, and no node that may have the rest of the log answers", api.ErrBehind)
}

// awaitKnownPeers waits up to knownPeerTimeout for a first connection, if the node has saved peers from an earlier
// run.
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

// syncFromPeers fetches missing entries of this node's log from peers. Forged entries are dropped and their sender is
// penalized. It reports whether any peer answered.
func (signer *Signer) syncFromPeers(ctx context.Context) (bool, error) {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return false, err
	}
	var answered atomic.Bool
	asked := signer.ownLogPeers()
	more := make(chan peer.ID, len(asked))
	ask, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, p := range asked {
		wg.Go(func() {
			other, _, err := signer.peerHeadDiffers(ask, p, head)
			if err == nil {
				answered.Store(true)
			}
			if other {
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
	return answered.Load(), signer.fetchOwnLog(ctx, from)
}

// ownLogPeers returns the connected peers to query about this node's log, best reputation first.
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

// fetchOwnLog fetches newer entries of this node's log from the given peers, and remembers the heads that they prove.
func (signer *Signer) fetchOwnLog(ctx context.Context, from []peer.ID) error {
	for _, p := range from {
		head, err := signer.requestOwnHead(ctx, p)
		if err == nil {
			err = signer.deps.Syncer.CatchUp(ctx, signer.deps.Me.ID, p)
		}
		if err != nil {
			signer.quickChecks.markSlow(p)
			signer.log.Debug("not caught up", "peer", p, "author", signer.deps.Me.ID, "err", err)
		}
		if err := signer.knownHead.add(head); err != nil {
			return err
		}
	}
	return nil
}

// peerHeadDiffers asks p about its copy of this node's log. other reports whether that copy is ahead of the local head
// or conflicts with it, and any whether p has the log at all.
func (signer *Signer) peerHeadDiffers(ctx context.Context, p peer.ID, head ledger.Head) (other, any bool, err error) {
	parts, err := signer.deps.Syncer.RequestParts(ctx, p, reconcile.Pull{MaxBytes: 1, Wants: []reconcile.Want{{Author: signer.deps.Me.ID, From: head.Size}}})
	if err != nil {
		return false, false, err
	}
	a := parts[0]
	other = a.Size > head.Size || (a.Size == head.Size && noteText(a.Checkpoint) != noteText(head.Checkpoint))
	return other, a.Size > 0, nil
}

// noteText returns the text of a signed note without its signatures, or "" if the note is malformed.
func noteText(signed []byte) string {
	n, err := note.Parse(signed)
	if err != nil {
		return ""
	}
	return n.Text
}

// reconcileKeys updates the key files and the signing key if fetched entries have rotated this author's keys. The
// caller is about to sign.
func (signer *Signer) reconcileKeys() error {
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil || signer.deps.Me.Files == nil || keys.Has(signer.deps.Me.Key.Public()) {
		return err
	}
	key, err := signer.deps.Me.Files.Settle(keys)
	if err == nil {
		signer.setKey(key)
	}
	return err
}

// checkWitnessedSize asks the policy's witnesses to cosign this node's newest checkpoint. It returns an error if one
// has seen a longer or different log, or if cosignatures are required and no witness answers.
func (signer *Signer) checkWitnessedSize(ctx context.Context) error {
	if len(signer.deps.Witnesses.Set.Clients) == 0 {
		if signer.requiresQuorum() {
			return fmt.Errorf("%w: the policy has no addresses for them", api.ErrUnwitnessed)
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
			forbids = errors.Join(forbids, fmt.Errorf("%w: %w, and this node has %d", api.ErrBehind, err, head.Size))
		case errors.Is(err, witness.ErrFork), errors.Is(err, witness.ErrInconsistent):
			forbids = errors.Join(forbids, fmt.Errorf("%w: %w", api.ErrDiverged, err))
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
		return fmt.Errorf("%w: %w", api.ErrUnwitnessed, failed)
	}
	return nil
}
