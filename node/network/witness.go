package network

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// openWitness sets up the witness, which cosigns the logs stored on this node. Its dedicated key is created on first
// use.
func (n *Network) openWitness() error {
	key, err := authorkeys.LoadOrCreateKey(n.cfg.WitnessKeyFile())
	if err != nil {
		return fmt.Errorf("opening this node's witness: %w", err)
	}
	cfg := witness.Config{
		Name:  n.cfg.Network + "/w/" + key.Public().Fingerprint()[:16],
		Key:   key,
		Logs:  witness.BoundJournals(witness.LogsFunc(n.verifyWitnessed), n.Store.Witness()),
		Store: n.Store.Witness(),
		Now:   n.now,
		Fork: func(origin string, _, theirs []byte) {
			n.Witnesses.OnContradiction(context.Background(), origin, theirs)
		},
		GivenUp: func(ctx context.Context, origin string, r witness.Record) bool {
			return authorlog.IsHistoryAbandoned(ctx, n.Ledger, origin, r)
		},
	}
	if n.skew != nil {
		cfg.Reached = n.skew.Reached
	}
	n.Witness, err = witness.New(cfg)
	if err != nil {
		return fmt.Errorf("opening this node's witness: %w", err)
	}
	return nil
}

// verifyWitnessed checks the author's signature on a checkpoint that this node is asked to cosign.
func (n *Network) verifyWitnessed(ctx context.Context, c ledger.Checkpoint, signed note.Note) error {
	n.Witnesses.OnRequest(ctx, c.Origin)
	return witness.Authors(n.Ledger).Verify(ctx, c, signed)
}
