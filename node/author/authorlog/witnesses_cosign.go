package authorlog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
)

// cosignLoop requests cosignatures whenever this node's log grows, and periodically. Publishing does not wait for it.
// Without a quorum it retries with backoff, or as soon as a witness connects.
func (witnesses *Witnesses) cosignLoop(ctx context.Context) {
	m := witnesses.Set
	if len(m.Clients) == 0 {
		return
	}
	for tries := 0; ; {
		if witnesses.deps.Me.Restored.Unsure() { // keep the witnesses' pre-restore state for Restoration
			select {
			case <-ctx.Done():
				return
			case <-m.grown:
			}
			continue
		}
		drain(m.reconnected) // this round covers all witnesses connected so far
		done, err := witnesses.cosignHead(ctx)
		if ctx.Err() != nil {
			return
		}
		pause, back := cosignRefreshInterval, m.reconnected
		if done {
			if tries > cosignWarnAfter {
				witnesses.log.Info("checkpoint is cosigned by enough witnesses again")
			}
			tries, back = 0, nil
		} else {
			pause = cosignBackoff(tries)
			if tries++; tries == cosignWarnAfter {
				witnesses.log.Warn("checkpoint is not cosigned by enough witnesses; asking them again", "err", err)
			} else {
				witnesses.log.Debug("checkpoint is not cosigned by enough witnesses yet", "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-m.grown:
			tries = 0
		case <-back:
			tries = 0
		case <-m.after(pause):
		}
	}
}

// cosignBackoff returns the delay after the given number of failed attempts to get a log cosigned. It has jitter,
// because many nodes may be waiting for the same unreachable witness.
func cosignBackoff(tries int) time.Duration {
	return retry.Jitter(retry.Backoff{Min: cosignMinBackoff, Max: cosignMaxBackoff}.Delay(tries), 7.0/8, 9.0/8)
}

// OnConnect retries pending cosigning requests if p is a witness.
func (witnesses *Witnesses) OnConnect(p peer.ID) {
	if slices.Contains(witnesses.Set.peers, p) {
		wake(witnesses.Set.reconnected)
		witnesses.connected.wake()
	}
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default: // a signal is already pending
	}
}

func drain(c chan struct{}) {
	select {
	case <-c:
	default:
	}
}

// cosignRound collects cosignatures on one checkpoint across retries, so that witnesses that have signed are not asked
// again.
type cosignRound struct {
	started time.Time
	note    note.Note // the checkpoint with this round's cosignatures
}

// currentRound returns the collection of witness cosignatures in progress for head. It starts an empty one if the log
// has grown or the current one is older than cosignRefreshInterval.
func (m *WitnessSet) currentRound(head ledger.Head, now time.Time) (*cosignRound, error) {
	n, err := note.Parse(head.Checkpoint)
	if err != nil {
		return nil, err
	}
	if m.round == nil || m.round.note.Text != n.Text || now.Sub(m.round.started).Abs() >= cosignRefreshInterval {
		n.Sigs = slices.DeleteFunc(slices.Clone(n.Sigs), func(s note.Sig) bool {
			return slices.ContainsFunc(m.Clients, func(c *witness.Client) bool { return c.Key().Made(s) })
		})
		m.round = &cosignRound{started: now, note: n}
	}
	return m.round, nil
}

// pending returns the witnesses in all that have not yet cosigned this round's checkpoint.
func (r *cosignRound) pending(all []*witness.Client) []*witness.Client {
	return slices.DeleteFunc(slices.Clone(all), func(c *witness.Client) bool {
		return slices.ContainsFunc(r.note.Sigs, c.Key().Made)
	})
}

// cosignHead makes one attempt to get this node's head cosigned, then stores and gossips the cosignatures. done is
// true if the quorum is reached.
func (witnesses *Witnesses) cosignHead(ctx context.Context) (done bool, err error) {
	head, err := witnesses.deps.Ledger.Head(witnesses.deps.Me.ID)
	if err != nil || witnesses.isCosigned(head.Checkpoint) {
		return err == nil, err
	}
	r, err := witnesses.Set.currentRound(head, witnesses.deps.Clock.Now())
	if err != nil {
		return false, err
	}
	ask, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	enough := func(n note.Note) bool { return witnesses.deps.Validator.Rule.Judge(n.Encode()).Quorum }
	n, failed := witness.Collect(ask, r.note.Encode(), witnesses.proveGrowth(witnesses.deps.Me.ID), r.pending(witnesses.Set.Clients), enough)
	if errors.Is(failed, witness.ErrAhead) || errors.Is(failed, witness.ErrFork) || errors.Is(failed, witness.ErrInconsistent) {
		witnesses.log.Warn("a witness has seen a longer log of this author than is here, or a different one: was it restored from a backup?", "err", failed)
		witnesses.ownLogConflicts.Add(1)
	}
	r.note = n
	signed := n.Encode()
	fresh, err := witnesses.deps.Ledger.Cosigned(ctx, witnesses.deps.Me.ID, signed, witnesses.deps.Validator.WitnessKeys()...)
	if errors.Is(err, ledger.ErrConflict) {
		return false, nil // the log has grown in the meantime
	}
	if err != nil {
		return false, err
	}
	if fresh {
		witnesses.deps.Validator.SaveCosignedHead(witnesses.deps.Me.ID)
		witnesses.gossipLast(ctx, head)
	}
	if done = enough(n); done {
		witnesses.Set.round = nil
	}
	return done, failed
}
