package node

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// openWitness sets up the witness, which cosigns the logs stored on this node. Its dedicated key is created on first
// use.
func (n *Node) openWitness() error {
	key, err := authorkeys.LoadOrCreateKey(n.cfg.witnessKey())
	if err != nil {
		return fmt.Errorf("opening this node's witness: %w", err)
	}
	cfg := witness.Config{
		Name:  n.cfg.Network + "/w/" + key.Public().Fingerprint()[:16],
		Key:   key,
		Logs:  witness.BoundJournals(witness.LogsFunc(n.verifyWitnessed), n.store.Witness()),
		Store: n.store.Witness(),
		Now:   n.now,
		Fork: func(origin string, _, theirs []byte) {
			n.services.Witnesses.OnContradiction(context.Background(), origin, theirs)
		},
		GivenUp: func(ctx context.Context, origin string, r witness.Record) bool {
			return authorlog.IsHistoryAbandoned(ctx, n.ledger, origin, r)
		},
	}
	if n.clock != nil {
		cfg.Reached = n.clock.Reached
	}
	n.witness, err = witness.New(cfg)
	if err != nil {
		return fmt.Errorf("opening this node's witness: %w", err)
	}
	return nil
}

// verifyWitnessed checks the author's signature on a checkpoint that this node is asked to cosign.
func (n *Node) verifyWitnessed(ctx context.Context, c ledger.Checkpoint, signed note.Note) error {
	n.services.Witnesses.OnRequest(ctx, c.Origin)
	return witness.Authors(n.ledger).Verify(ctx, c, signed)
}

// WitnessKey returns the public key that identifies this node in a witness policy.
func (n *Node) WitnessKey() note.Key { return n.witness.Key() }

// witnessRule reads the configured witness policy, if there is one. The policy says which witnesses must cosign a log.
func (c Config) witnessRule() (policy.Rule, error) {
	r := policy.Rule{Required: c.RequireWitnesses, MaxAge: c.WitnessMaxAge, Now: c.Now}
	if c.Policy == "" {
		return r, nil
	}
	b, err := typed.ReadFile(c.Policy, policy.MaxSize)
	if err != nil {
		return r, err
	}
	r.Policy, err = policy.Parse(b)
	if err != nil {
		return r, fmt.Errorf("reading %s: %w", c.Policy, err)
	}
	return r, nil
}
