package scenarios

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A change of keys ends a fork, and with it the other history. That must not undo a revocation there.
func TestKeyChangeKeepsRevocationsOfOtherHistory(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, kept, other, author := copied(t, 1610)
		ctx := t.Context()
		hub.Stop()
		kept.Start().Publish("app:2", fixture.TinyImage(1611))
		proposed, err := kept.Primary().Signer.ProposeKeys(ctx, api.KeyChange{Threshold: 1})
		wantNoError(t, err)
		kept.Stop()

		join(hub.Start(), other.Start())
		other.Publish("app:only-there", fixture.TinyImage(1612))
		for _, target := range []string{"me/app:1", "me/app:only-there"} {
			wantNoError(t, onlyError(other.Primary().Signer.Revoke(ctx, api.RevokeRequest{Target: target})))
		}
		fixture.AwaitSameLog(t, author, 5, hub, other)
		other.Stop()
		join(hub, kept.Start())

		// These two write a single entry, so they cannot sign anything again.
		if _, err := kept.Primary().AppendProposal(ctx, proposed.Proposal, api.Way{}); !errors.Is(err, ledger.ErrFrozen) {
			t.Fatalf("AppendProposal() = %v, want ErrFrozen", err)
		}
		if _, err := kept.Primary().Signer.RetireAuthor(ctx); !errors.Is(err, ledger.ErrFrozen) {
			t.Fatalf("RetireAuthor() = %v, want ErrFrozen", err)
		}

		status, err := kept.Primary().Actions.Keys.RotateKeys(ctx)
		wantNoError(t, err)
		fixture.AwaitSameLog(t, author, status.Size, hub, kept)
		hub.Refuses(author+"/app:1", ledger.RuleUnrevoked)
		hub.Fetch(author + "/app:2")
		wantNoError(t, onlyError(kept.Primary().Signer.RetireAuthor(ctx)))
	})
}
