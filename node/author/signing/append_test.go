package signing_test

import (
	"errors"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/signing"
)

func isNew() (uint64, bool, error) { return 0, false, nil }

func TestCheckAllAgreesWithAppendAll(t *testing.T) {
	t.Parallel()
	logs := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	ctx, me := t.Context(), logs.Me.ID
	ledgertest.Append(t, logs.Ledger, me, logs.Me.Key, "app", "1", 1)
	transfer := &ledger.Transfer{Repo: "app", To: ledger.AuthorIDOf([]byte("bob"))}
	unmet := errors.New("the precondition fails")
	for _, tt := range []struct {
		entry signing.Pending
		want  error
	}{
		{signing.Pending{Statement: &ledger.Transfer{}, FindExisting: isNew}, ledger.ErrBadEntry},
		{signing.Pending{Statement: transfer, FindExisting: func() (uint64, bool, error) { return 0, false, unmet }}, unmet},
		{signing.Pending{Statement: transfer, FindExisting: isNew}, nil},
		{signing.Pending{Statement: transfer, FindExisting: isNew}, ledger.ErrTransferred},
		{signing.Pending{Statement: transfer, FindExisting: func() (uint64, bool, error) { return 1, true, nil }}, nil},
	} {
		entries, size := []*signing.Pending{&tt.entry}, logs.Syncer.LocalSize(ctx, me)
		if err := logs.Signer.CheckAll(ctx, entries); !errors.Is(err, tt.want) {
			t.Errorf("CheckAll = %v, want %v", err, tt.want)
		}
		if logs.Syncer.LocalSize(ctx, me) != size || tt.entry.Proved != nil {
			t.Error("CheckAll has changed the log or the entry")
		}
		if err := logs.Signer.AppendAll(ctx, nil, entries); !errors.Is(err, tt.want) {
			t.Errorf("AppendAll = %v, want %v", err, tt.want)
		}
	}
}

func TestFullLogTakesOnlyProtectiveEntries(t *testing.T) {
	t.Parallel()
	full := errors.New("the log is full")
	cfg := authorlogtest.Config{CheckSize: func([]ledger.Statement) error { return full }}
	logs := authorlogtest.Open(t, authortest.OpenStores(t), cfg)
	endOfClaim, err := (&ledger.NameClaim{By: logs.Me.ID, Name: "hub.example/alice", End: true}).Attest()
	if err != nil {
		t.Fatal(err)
	}
	for st, want := range map[ledger.Statement]error{
		&ledger.Transfer{Repo: "app", To: ledger.AuthorIDOf([]byte("bob"))}: full,
		&ledger.Revoke{Digest: digest.FromString("image")}:                  nil,
		endOfClaim: nil,
	} {
		checked := logs.Signer.CheckAll(t.Context(), []*signing.Pending{{Statement: st, FindExisting: isNew}})
		_, proposed := logs.Signer.AppendStatement(t.Context(), st, api.Way{Propose: true}, isNew)
		_, appended := logs.Signer.AppendStatement(t.Context(), st, api.Way{}, isNew)
		if !errors.Is(checked, want) || !errors.Is(proposed, want) || !errors.Is(appended, want) {
			t.Errorf("%s: checked: %v, proposed: %v, appended: %v; want %v", st.Type(), checked, proposed, appended, want)
		}
	}
}
