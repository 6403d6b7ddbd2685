package exchange

import (
	"bytes"
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func FuzzRequests(f *testing.F) {
	f.Add([]byte(`{"infohash":"` + authortest.FakeInfohash + `"}`))
	f.Add([]byte(`{"author":"x","repo":"app","tag":"1"}`))
	f.Add(reconcile.New(reconcile.NewIndex()).First())
	f.Add([]byte(`{"author":"` + string(authortest.NewAuthor(f).ID) + `","from":1,"to":18446744073709551615}`))
	if pull, err := (reconcile.Pull{MaxBytes: 1, Wants: []reconcile.Want{{Author: authortest.NewAuthor(f).ID}}}).Encode(); err == nil {
		f.Add(pull)
	}
	f.Add([]byte(`{"digest":"sha256:../../peer.key"}`))
	x := newListener(f)
	nothing, err := x.services().Catalog.Heads.Respond(reconcile.New(x.services().Catalog.Heads).First())
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Nothing is held, so nothing may be given but that nothing differs.
		if got, err := x.services().Reader.HandleLog(t.Context(), "", b); err == nil && len(bytes.Trim(got[1:], "\x00")) > 0 {
			t.Errorf("log given: %q", got)
		}
		if got, err := x.services().Reader.HandleHead(t.Context(), "", b); err == nil {
			t.Errorf("head given: %q", got)
		}
		if got, err := x.services().Reader.HandleGrowth(t.Context(), "", b); err == nil {
			t.Errorf("growth given: %q", got)
		}
		if got, err := x.services().Forks.HandleEvidence(t.Context(), "", b); err == nil {
			t.Errorf("evidence given: %q", got)
		}
		if got, err := x.services().Seeder.HandleInfo(t.Context(), "", b); err == nil {
			t.Errorf("info dictionary given: %q", got)
		}
		if got, err := x.services().Seeder.HandleBlob(t.Context(), "", b); err == nil {
			t.Errorf("blob given: %q", got)
		}
		if got, err := x.services().CopyFinder.HandleCopy(t.Context(), "", b); err == nil {
			t.Errorf("taken for a copy: %q", got)
		}
		if got, err := x.services().Syncer.HandleReconcile(t.Context(), "", b); err != nil && !errors.Is(err, errdefs.ErrMalformed) {
			t.Errorf("comparing failed: %v", err)
		} else if err == nil && len(b) == 15 && !bytes.Equal(got, nothing) {
			t.Errorf("heads given: %q", got)
		}
	})
}
