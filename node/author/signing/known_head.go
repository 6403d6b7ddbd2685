package signing

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// knownHeadKey is the database key of the knownHead, an encoded ledger.Proved.
const knownHeadKey = "own-known-head"

// knownHead remembers the newest head of this node's own log that a peer or the DHT has proved, and that the local copy
// lacked. Signing would fork the log even after those nodes have left, so the head is saved. It stops counting once the
// entries arrive, or a change of keys abandons them. Signer.appendMu guards it.
type knownHead struct {
	bucket kv.Bucket
	ledger *ledger.Ledger

	isLoaded bool
	head     *ledger.Proved // nil if none counts
}

// gap returns how far the local log is behind the head, or nil.
func (k *knownHead) gap() (*ledger.Behind, error) {
	if !k.isLoaded {
		err := k.bucket.View(func(tx kv.Txn) error {
			data, err := tx.Get(knownHeadKey)
			k.head, _ = ledger.DecodeProved(bytes.Clone(data)) // the next lookup replaces a damaged one
			return err
		})
		if err != nil && !errors.Is(err, kv.ErrNotFound) {
			return nil, fmt.Errorf("reading the newest known head of your log: %w", err)
		}
		k.isLoaded = true
	}
	gap := k.gapTo(k.head)
	if gap == nil {
		k.head = nil
	}
	return gap, nil
}

func (k *knownHead) gapTo(head *ledger.Proved) (gap *ledger.Behind) {
	if head != nil {
		_, err := k.ledger.Check(head)
		errors.As(err, &gap)
	}
	return gap
}

// add remembers head if it is valid and the newest so far. A missing change of keys outranks any length.
func (k *knownHead) add(head *ledger.Proved) error {
	old, err := k.gap()
	gap := k.gapTo(head)
	if err != nil || gap == nil {
		return err
	}
	if isNewer := old == nil || (gap.Keys && !old.Keys) || (gap.Keys == old.Keys && gap.Want > old.Want); !isNewer {
		return nil
	}
	k.head = head
	if err := k.bucket.Update(func(tx kv.Txn) error { return tx.Set(knownHeadKey, head.Encode()) }); err != nil {
		return fmt.Errorf("saving the newest known head of your log: %w", api.SpaceError(err))
	}
	return nil
}

// checkKnownHead returns ErrBehind if the local log provably lacks entries. If they change the keys and opts would
// abandon them, it returns ErrReplaced. It asks nobody.
func (signer *Signer) checkKnownHead(opts checkOptions) error {
	if head := signer.deps.Syncer.NewerOwnHead(); head != nil {
		if err := signer.knownHead.add(head); err != nil {
			return err
		}
	}
	switch gap, err := signer.knownHead.gap(); {
	case gap == nil:
		return err
	case gap.Keys && opts.withoutMissing:
		return fmt.Errorf("%w; that change is among the missing entries, and a second one would freeze your log for good",
			api.ErrReplaced)
	case !gap.Keys && signer.deps.Validator.IsFrozen(signer.deps.Me.ID):
		return nil // the ledger accepts only a change of keys, which abandons the other history
	default:
		return fmt.Errorf("%w: %d entries, and this node has %d", api.ErrBehind, gap.Want, gap.Have)
	}
}

// requestOwnHead is Syncer.RequestOwnHead, limited to ownLogTimeout.
func (signer *Signer) requestOwnHead(ctx context.Context, p peer.ID) (*ledger.Proved, error) {
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	return signer.deps.Syncer.RequestOwnHead(ctx, p)
}
