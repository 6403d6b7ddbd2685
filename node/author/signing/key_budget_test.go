package signing_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/signing"
)

// numberedKeys is the key storage of an author who signs with test key n.
type numberedKeys struct{ n uint64 }

func (k *numberedKeys) Next() (ledger.Key, error)     { return ledgertest.Key(k.n + 1), nil }
func (k *numberedKeys) Upcoming() (ledger.Key, error) { return ledgertest.Key(k.n + 2), nil }

func (k *numberedKeys) Stage() (signing, next ledger.Key, err error) {
	return ledgertest.Key(k.n + 2), ledgertest.Key(k.n + 3), nil
}

func (k *numberedKeys) Settle(state ledger.KeyState) (ledger.Key, error) {
	for ledgertest.Key(k.n).Public() != state.Keys[0] {
		k.n++
	}
	return ledgertest.Key(k.n), nil
}

func TestRotationsLeaveTwoRecoveries(t *testing.T) {
	t.Parallel()
	ctx, stores, key := t.Context(), authortest.OpenStores(t), ledgertest.Key
	set := signing.SingleKey(key(1), key(2))
	in := ledger.Inception{Network: "public", Keys: set.Keys, Threshold: 1, Next: set.Next, NextThreshold: 1}
	id, err := stores.Ledger.Incept(ctx, in, key(1))
	if err != nil {
		t.Fatal(err)
	}
	const current = 1 + 2*136
	var drafts []ledger.Draft
	for n := uint64(2); n <= current; n++ {
		drafts = append(drafts, signing.SignedBy(key(n), &ledger.Rotate{KeySet: signing.SingleKey(key(n), key(n+1))})...)
	}
	if _, err := stores.Ledger.AppendUnguarded(ctx, id, drafts); err != nil {
		t.Fatal(err)
	}
	stores.Me.ID, stores.Me.Key, stores.Me.Files = id, key(current), &numberedKeys{current}
	signer := authorlogtest.Open(t, stores, authorlogtest.Config{}).Signer
	if s, err := signer.Author(ctx, "me"); err != nil || !strings.Contains(s.KeyWarning, "rotations (1 left)") {
		t.Fatalf("warning %q, %v", s.KeyWarning, err)
	}
	if _, err := signer.RotateKeys(ctx); err != nil {
		t.Fatal(err)
	}
	_, rotated := signer.RotateKeys(ctx)
	_, proposed := signer.ProposeKeys(ctx, api.KeyChange{Threshold: 1})
	for _, err := range []error{rotated, proposed} {
		if err == nil || !strings.Contains(err.Error(), "author recover") {
			t.Fatalf("a rotation into the reserve: %v", err)
		}
	}
	for i, want := range []error{nil, nil, ledger.ErrTooLarge} {
		size := uint64(current + 2 + 2*i)
		if _, err := signer.RecoverKeys(ctx, api.RecoverRequest{VoidFrom: &size}); !errors.Is(err, want) {
			t.Fatalf("recovery %d: got %v, want %v", i+1, err, want)
		}
	}
}
