package signing

import (
	"context"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

// Tests that need a whole Signer are in package signing_test, because authorlogtest imports this package.

var (
	SingleKey = singleKey
	SignedBy  = signedBy
)

// AddKnownHeads saves heads as if peers had proved them, in this order.
func AddKnownHeads(bucket kv.Bucket, l *ledger.Ledger, heads []*ledger.Proved) error {
	known := knownHead{bucket: bucket, ledger: l}
	for _, head := range heads {
		if err := known.add(head); err != nil {
			return err
		}
	}
	return nil
}

// EnsureReadyWithoutMissing runs the checks for a change of keys that abandons missing entries.
func (signer *Signer) EnsureReadyWithoutMissing(ctx context.Context) error {
	return signer.ensureReady(ctx, checkOptions{withoutMissing: true})
}
