package signing_test

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/signing"
)

// Each row shows heads to an outdated copy, which then restarts without a network.
func TestKnownHead(t *testing.T) {
	t.Parallel()
	key, next := ledgertest.Key(1), ledgertest.Key(2)
	incept := func(t *testing.T, l *ledger.Ledger) *authortest.Author {
		set := signing.SingleKey(key, next)
		in := ledger.Inception{Network: "public", Keys: set.Keys, Threshold: 1, Next: set.Next, NextThreshold: 1}
		id, err := l.Incept(t.Context(), in, key)
		if err != nil {
			t.Fatal(err)
		}
		return &authortest.Author{Ledger: l, ID: id, Key: key}
	}
	rotate := func(t *testing.T, a *authortest.Author) *ledger.Proved {
		p, err := a.Ledger.AppendUnguarded(t.Context(), a.ID,
			signing.SignedBy(next, &ledger.Rotate{KeySet: signing.SingleKey(next, ledgertest.Key(3))}))
		if err != nil {
			t.Fatal(err)
		}
		a.Key = next
		return p[0]
	}
	newCopy := func() *authortest.Author { return incept(t, ledger.New(ledger.NewMem(), "public")) }
	other := newCopy()
	short, long := other.Release(t, "1", authortest.FakeInfohash), other.Release(t, "2", authortest.FakeInfohash)
	rotated, forged := rotate(t, newCopy()), *short
	forged.Checkpoint = long.Checkpoint
	getFirst := func(t *testing.T, me *authortest.Author) {
		if _, err := me.Ledger.Extend(t.Context(), me.ID, 1, [][]byte{short.Entry}, short.Checkpoint); err != nil {
			t.Fatal(err)
		}
	}
	type heads = []*ledger.Proved
	for _, tt := range []struct {
		name                 string
		heads                heads
		then                 func(*testing.T, *authortest.Author)
		want, withoutMissing error
	}{
		{"none", nil, nil, nil, nil},
		{"forged", heads{&forged}, nil, nil, nil},
		{"newer", heads{short}, nil, api.ErrBehind, nil},
		{"caught up", heads{short}, getFirst, nil, nil},
		{"an older one is replayed", heads{short, long, short}, getFirst, api.ErrBehind, nil},
		{"abandoned", heads{long}, func(t *testing.T, me *authortest.Author) { rotate(t, me) }, nil, nil},
		{"a change of keys", heads{long, rotated, long}, nil, api.ErrBehind, api.ErrReplaced},
	} {
		t.Run(tt.name, func(t *testing.T) {
			stores := authortest.OpenStores(t)
			me := incept(t, stores.Ledger)
			if err := signing.AddKnownHeads(stores.Store.Storage(), stores.Ledger, tt.heads); err != nil {
				t.Fatal(err)
			}
			if tt.then != nil {
				tt.then(t, me)
			}
			stores.Me.ID, stores.Me.Key = me.ID, me.Key
			signer := authorlogtest.Open(t, stores, authorlogtest.Config{}).Signer
			if err := signer.EnsureReadyWithoutMissing(t.Context()); !errors.Is(err, tt.withoutMissing) {
				t.Errorf("without the missing entries: got %v, want %v", err, tt.withoutMissing)
			}
			r := ledgertest.Release("app", "3", 3)
			isNew := func() (uint64, bool, error) { return 0, false, nil }
			released := signer.AppendAll(t.Context(), nil, []*signing.Pending{{Statement: &r, FindExisting: isNew}})
			_, proposed := signer.ProposeRelease(t.Context(), r)
			_, direct := ledgertest.AppendRelease(t.Context(), stores.Ledger, me.ID, me.Key, r)
			for what, err := range map[string]error{"release": released, "proposal": proposed, "direct append": direct} {
				if !errors.Is(err, tt.want) {
					t.Errorf("%s: got %v, want %v", what, err, tt.want)
				}
			}
		})
	}
}
