package exchange

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func storesConfig(t *testing.T) Config {
	t.Helper()
	d := authortest.OpenStores(t)
	return Config{Me: *d.Me, Store: d.Store, Blobs: d.Blobs, Index: d.Index, Ledger: d.Ledger, Reputation: d.Reputation}
}

// Handlers that Config.Join registers must reach the services that are rebuilt after Join returns.
func TestHandlersFromJoinReachFinalServices(t *testing.T) {
	t.Parallel()
	cfg := storesConfig(t)
	w, err := witness.New(witness.Config{
		Name:  "w",
		Key:   cfg.Me.Key,
		Logs:  witness.Authors(cfg.Ledger),
		Store: cfg.Store.Witness(),
	})
	if err != nil {
		t.Fatal(err)
	}
	var cosign Operation
	var status func(context.Context, CosignedRequest) (WitnessStatus, error)
	cfg.Join = func(x *Exchange) (Outside, error) {
		ops := x.Operations()
		cosign = ops[slices.IndexFunc(ops, func(op Operation) bool { return op.Name == OpCosign })]
		status = x.WitnessStatus
		if _, err := cosign.Answer(t.Context(), "peer", nil); !errors.Is(err, ErrNotFound) {
			t.Errorf("cosign without a witness: got %v, want %v", err, ErrNotFound)
		}
		return Outside{Witness: w}, nil
	}
	x, err := New(t.Context(), cfg, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	if x.Witness != w {
		t.Error("Exchange.Witness is not the witness from Join")
	}
	if _, err := cosign.Answer(t.Context(), "peer", nil); err != nil {
		t.Errorf("cosign after Join: %v", err)
	}
	if got, err := status(t.Context(), CosignedRequest{}); err != nil || got.Key == "" {
		t.Errorf("WitnessStatus after Join = %+v, %v; want the witness's key", got, err)
	}
}

func TestNewReturnsJoinError(t *testing.T) {
	t.Parallel()
	cfg, want := storesConfig(t), errors.New("no network")
	cfg.Join = func(*Exchange) (Outside, error) { return Outside{}, want }
	if _, err := New(t.Context(), cfg, authortest.DiscardLogger); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}
