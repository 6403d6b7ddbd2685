package signing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// A node restored from a backup does not sign until it knows the current size of its log and has all entries. Missing
// an entry would fork the log, and missing a key change would lose the author permanently with the next one. The size
// is confirmed by any of:
//
//   - the witness quorum, if the policy requires one
//   - otherwise three peers that store the log, since a single peer may lag or lie
//   - another node that signs as this author, which has the whole log
//   - the user, who states that nobody else has the log
//
// The head in the DHT confirms nothing, because it may lag. But a newer one overrules all of these; see knownHead.
//
// An author without releases is no exception, because the backup may predate the first release. Until then the log is
// not sent to witnesses, or to peers that lack it, since they would only echo the restored state.

const (
	minHolders = 3
	// After a restore from backup, the node asks how long its own log is until enough others have answered. The pause
	// grows from restoreMinBackoff to restoreMaxBackoff, and is reset when the connected peers change.
	restoreMinBackoff   = 500 * time.Millisecond
	restoreMaxBackoff   = 30 * time.Second
	restorePollInterval = 50 * time.Millisecond
)

// Restoration confirms the size of this node's log with peers and witnesses after a restore from backup.
type Restoration struct {
	signer *Signer
	copies *authorlog.CopyFinder

	// holders are the peers that have reported the size of this node's log since the node started. Signer.appendMu
	// guards this map and the next.
	holders   map[peer.ID]bool
	witnesses map[string]bool // names of the witnesses that have reported the log's size
}

// Run asks peers and witnesses how long this node's log is after a restore from backup, so that the next append need
// not wait for their answers. It returns once enough have answered, or when ctx is done.
func (r *Restoration) Run(ctx context.Context) {
	x := r.signer
	backoff := retry.Backoff{Min: restoreMinBackoff, Max: restoreMaxBackoff}
	for pause := backoff.Min; x.deps.Me.Restored.Unsure() && ctx.Err() == nil; pause = backoff.Next(pause) {
		met := len(x.deps.Net.Connected())
		x.appendMu.Lock()
		err := x.ensureLogComplete(ctx, checkOptions{})
		x.appendMu.Unlock()
		if err != nil {
			x.log.Debug("restored node cannot sign yet", "err", err)
		}
		if r.awaitPeers(ctx, met, pause) {
			pause = restoreMinBackoff / 2
		}
	}
}

// awaitPeers waits up to pause for the number of connected peers to differ from met, and reports whether it does.
func (r *Restoration) awaitPeers(ctx context.Context, met int, pause time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	tick := time.NewTicker(restorePollInterval)
	defer tick.Stop()
	for r.signer.deps.Me.Restored.Unsure() {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
			if len(r.signer.deps.Net.Connected()) != met {
				return true
			}
		}
	}
	return false
}

// confirmLogSize fetches the entries that a restored log lacks. It returns an error until enough peers or witnesses
// have confirmed the size. The caller is about to sign and holds appendMu.
func (r *Restoration) confirmLogSize(ctx context.Context, opts checkOptions) error {
	x := r.signer
	if !x.deps.Me.Restored.Unsure() {
		return nil
	}
	if !x.deps.Net.IsOnline() {
		return fmt.Errorf("%w: only a running node can ask them", api.ErrRestored)
	}
	x.awaitKnownPeers(ctx)
	missing := errors.Join(r.queryHolders(ctx), r.queryWitnesses(ctx), x.reconcileKeys())
	if lost := x.deps.Validator.LostEntries(x.deps.Me.ID); lost != "" && !opts.withoutMissing {
		x.deps.Me.Restored.Say(lost)
		return fmt.Errorf("%w: %s", api.ErrRestored, lost)
	}
	x.updateIdentity() // copies know each other by the key
	x.findCopies(ctx)
	r.copies.Query(ctx, r.known()...)
	if behind := x.checkKnownHead(opts); behind != nil {
		missing = behind // first, because the hint for too few answers would be wrong
	} else if lacks := r.missingResponses(); lacks != "" {
		x.deps.Me.Restored.Say(lacks)
		return fmt.Errorf("%w: %s", api.ErrRestored, lacks)
	} else if x.deps.Validator.IsFrozen(x.deps.Me.ID) {
		missing = nil
	}
	if missing != nil {
		x.deps.Me.Restored.Say(missing.Error())
		if !opts.excuses(missing) {
			return missing
		}
	}
	if c := x.signingCopy(); c != nil {
		// Leave the other node as the signer until the user chooses between the two.
		x.deps.Me.Restored.Say("another node signs for your author")
		if opts.besideCopy {
			return nil
		}
		return fmt.Errorf("%w, at %s", api.ErrCopied, c.Where())
	}
	if missing != nil {
		return nil // settled when the keys are changed
	}
	return r.done()
}

func (r *Restoration) done() error {
	if !r.signer.deps.Me.Restored.Unsure() {
		return nil
	}
	if err := r.signer.deps.Me.Restored.Settle(); err != nil {
		return err
	}
	r.signer.log.Info("the restored data can sign from now on")
	r.signer.updateIdentity()
	r.signer.deps.Witnesses.Wake()
	return nil
}

// NobodyElse lets a node that was restored from backup append to its log without confirmation from peers, on the
// user's assurance that no other node has newer entries. It returns ErrBehind if a peer or the DHT has proved
// otherwise, and so does signing if they prove it later. On a keeper, the assurance covers all kept logs.
func (r *Restoration) NobodyElse(ctx context.Context) (api.AuthorStatus, error) {
	x := r.signer
	x.appendMu.Lock()
	err := r.trustUser()
	x.appendMu.Unlock()
	if err != nil {
		return api.AuthorStatus{}, err
	}
	if err := errors.Join(x.deps.Keeper.State.ConfirmAll(), x.deps.Validator.GiveUpLostEntries()); err != nil {
		return api.AuthorStatus{}, fmt.Errorf("confirming the logs that this node keeps: %w", err)
	}
	return x.Author(ctx, authorlog.SelfAuthor)
}

func (r *Restoration) trustUser() error {
	if c := r.signer.signingCopy(); c != nil && r.signer.deps.Me.Restored.Unsure() {
		return fmt.Errorf("%w, at %s", api.ErrCopied, c.Where())
	}
	if err := r.signer.checkKnownHead(checkOptions{}); err != nil {
		return err
	}
	return r.done()
}

// queryHolders asks peers for signed proof of how long this node's own log is, and fetches the missing entries.
func (r *Restoration) queryHolders(ctx context.Context) error {
	x, asked := r.signer, r.findHolders(ctx)
	head, err := x.deps.Ledger.Head(x.deps.Me.ID)
	if err != nil {
		return err
	}
	ask, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	var (
		wg     sync.WaitGroup
		mu     sync.Mutex
		others []peer.ID // peers whose copy differs from the local log
	)
	for _, p := range asked {
		wg.Go(func() {
			theirs, err := x.requestOwnHead(ask, p)
			if err != nil && !errors.Is(err, ledger.ErrFork) && !errors.Is(err, ledger.ErrFrozen) {
				x.log.Debug("cannot get the size of this node's log from a peer", "peer", p, "err", err)
				return
			}
			other, _, _ := x.peerHeadDiffers(ask, p, head)
			mu.Lock()
			defer mu.Unlock()
			r.holders[p] = true
			if other || err != nil || theirs.Index+1 != head.Size {
				others = append(others, p)
			}
		})
	}
	wg.Wait()
	return x.fetchOwnLog(ctx, others)
}

// findHolders looks this node's log up in the DHT, and returns the peers that may store it.
func (r *Restoration) findHolders(ctx context.Context) []peer.ID {
	syncer, me := r.signer.deps.Syncer, r.signer.deps.Me.ID
	search, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	var copies, holders []peer.ID
	var wg sync.WaitGroup
	wg.Go(func() { syncer.LookUp(ctx, me) })
	wg.Go(func() { copies = r.copies.LogProviders(search) })
	wg.Go(func() { holders = syncer.OwnLogHolders(search) })
	wg.Wait()
	all := slices.Concat(r.signer.ownLogPeers(), copies, holders)
	slices.Sort(all)
	return slices.Compact(all)
}

// queryWitnesses asks the policy's witnesses how many entries of this node's log they have cosigned.
func (r *Restoration) queryWitnesses(ctx context.Context) error {
	x := r.signer
	head, err := x.deps.Ledger.Head(x.deps.Me.ID)
	if err != nil || !x.requiresQuorum() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	var (
		wg      sync.WaitGroup
		mu      sync.Mutex
		missing error
	)
	for _, w := range x.deps.Witnesses.Set.Clients {
		wg.Go(func() {
			size, err := w.Seen(ctx, head.Checkpoint)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case errors.Is(err, witness.ErrFork):
				missing = errors.Join(missing, fmt.Errorf("%w: %w", api.ErrDiverged, err))
			case err != nil || size == 0: // one that never saw the log cannot say how long it is
				x.log.Debug("cannot get the size of this node's log from a witness", "witness", w.Key().Name, "err", err)
				return
			case size > head.Size:
				missing = errors.Join(missing, fmt.Errorf("%w: %d entries, and this node has %d", api.ErrBehind, size, head.Size))
			}
			for _, member := range x.deps.Validator.Rule.Policy.Witnesses {
				if member.Key.SameKey(w.Key()) {
					r.witnesses[member.Name] = true
				}
			}
		})
	}
	wg.Wait()
	return missing
}

// Replaced reports whether another node has changed this author's keys to keys that this node lacks. It returns false
// if this node still has a valid next key.
func (r *Restoration) Replaced() bool {
	x := r.signer
	own := cmp.Or(x.deps.Me.AbsentCIKey, x.identity.Load().key.Fingerprint())
	keys, err := x.deps.Ledger.Keys(x.deps.Me.ID)
	isCurrent := slices.ContainsFunc(keys.Keys, func(k ledger.PublicKey) bool { return k.Fingerprint() == own })
	if err != nil || keys.Threshold > 1 || isCurrent {
		return false
	}
	next, err := x.deps.Me.Files.Next()
	retired, rerr := x.IsRetired(x.deps.Me.ID)
	speaks := err == nil && (keys.Has(next.Public()) || slices.Contains(keys.Next, next.Public().Fingerprint()))
	return !speaks && rerr == nil && !retired
}

// orReplaced returns ErrReplaced if another node has rotated the author's keys and err is nil or ErrRestored: waiting
// for peers to confirm the restored log cannot help then. Otherwise it returns err.
func (r *Restoration) orReplaced(err error) error {
	if (err != nil && !errors.Is(err, api.ErrRestored)) || r.signer.deps.Validator.IsFrozen(r.signer.deps.Me.ID) || !r.Replaced() {
		return err
	}
	return fmt.Errorf("%w: with the keys here, a %w", api.ErrReplaced, ledger.ErrBadSignature)
}

func (r *Restoration) known() []peer.ID {
	var ids []peer.ID
	for p := range r.holders {
		ids = append(ids, p)
	}
	return ids
}

// missingResponses describes which peers or witnesses must still confirm the size of this node's log after a restore
// from backup. It returns "" if enough have.
func (r *Restoration) missingResponses() string {
	for _, c := range r.copies.Copies() {
		if p, err := peer.Decode(c.Peer); err == nil && c.Signs && r.holders[p] {
			return ""
		}
	}
	if r.signer.requiresQuorum() {
		quorum, heard, of := r.signer.deps.Validator.Rule.Policy.Reached(r.witnesses)
		if quorum {
			return ""
		}
		return fmt.Sprintf("%d of %d witnesses have not answered", of-heard, of)
	}
	if n := len(r.holders); n < minHolders {
		return fmt.Sprintf("%d of the %d peers that should have a copy have answered", n, minHolders)
	}
	return ""
}
