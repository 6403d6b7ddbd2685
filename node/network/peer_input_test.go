package network_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// steadyAuthor is the same one in every process that a fuzz target runs in.
func steadyAuthor(t testing.TB) *authortest.Author {
	t.Helper()
	a := &authortest.Author{Ledger: ledger.New(ledger.NewMem(), "public"), Key: ledgertest.Key(1)}
	a.ID = ledgertest.Author(t, a.Ledger, a.Key)
	return a
}

// alone is a process without listeners and other networks.
type alone struct{}

func (alone) Listeners() api.Addresses                   { return api.Addresses{} }
func (alone) IsRegistry(string) bool                     { return false }
func (alone) Certificates() map[string]*x509.Certificate { return nil }
func (alone) RefusedUsers() []api.RefusedUser            { return nil }
func (alone) OpenNetworks() []*network.Network           { return nil }
func (alone) AllNetworks() ([]multinet.Network, error)   { return nil, nil }

// newListener returns a network that hears and answers peers, and asks nobody.
func newListener(t testing.TB) *network.Network {
	t.Helper()
	cfg := config.Config{Home: t.TempDir(), Network: "public", WorkBits: -1}
	n, err := network.Open(cfg, network.Options{Offline: true}, alone{}, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// Arbitrary gossip never freezes an honest author's log, and an entry that is in no log is not relayed.
func FuzzGossip(f *testing.F) {
	x := newListener(f)
	honest := steadyAuthor(f)
	older, last := honest.Release(f, "1", authortest.FakeInfohash), honest.Release(f, "2", authortest.FakeInfohash)
	head, err := honest.Ledger.Head(honest.ID)
	if err != nil {
		f.Fatal(err)
	}
	leaves, err := honest.Ledger.Leaves(honest.ID, 0, head.Size)
	if err != nil {
		f.Fatal(err)
	}
	if _, err := x.Ledger.Extend(f.Context(), honest.ID, 0, leaves, head.Checkpoint); err != nil {
		f.Fatal(err)
	}
	f.Add(older.Encode())
	f.Add(last.Encode())
	f.Add([]byte(`{"fork":`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if x.Syncer.ValidateGossip(t.Context(), "peer", b) == authorlog.Accept {
			p, err := ledger.DecodeProved(b)
			if err != nil {
				t.Fatalf("accepted %q: %v", b, err)
			}
			if _, _, err := p.Verify(); err != nil {
				t.Errorf("accepted %q: %v", b, err)
			}
			x.Syncer.Receive(t.Context(), "peer", b)
		}
		if x.Forks.ValidateEvidence(t.Context(), "peer", b) == authorlog.Accept || x.Validator.IsFrozen(honest.ID) {
			t.Errorf("%q convicts somebody", b)
		}
	})
}

// A DHT record is accepted only under the key that its author may write.
func FuzzRecord(f *testing.F) {
	a := steadyAuthor(f)
	p := a.Release(f, "1", authortest.FakeInfohash)
	ih, err := metainfo.ParseInfohash(authortest.FakeInfohash)
	if err != nil {
		f.Fatal(err)
	}
	key := peers.RecordKey(ih, a.ID)
	f.Add(key, p.Encode())
	f.Add("/release/"+authortest.FakeInfohash+"/", p.Encode())
	f.Add("/release//"+string(a.ID), []byte("{}"))
	f.Fuzz(func(t *testing.T, k string, value []byte) {
		if (authorlog.Records{}).Validate(k, value) != nil {
			return
		}
		if got, err := ledger.DecodeProved(value); err != nil || k != key || string(got.Entry) != string(p.Entry) {
			t.Errorf("%q takes %q", k, value)
		}
	})
}

// An empty node serves no data for arbitrary peer requests, and does not panic.
func FuzzQuestions(f *testing.F) {
	x := newListener(f)
	f.Add([]byte(`{"infohash":"` + authortest.FakeInfohash + `"}`))
	f.Add([]byte(`{"author":"` + string(x.Me.ID) + `","repo":"app","tag":"1"}`))
	f.Add([]byte(`{"author":"","repo":"","tag":""}`))
	f.Add([]byte(`{"id":"1","image":"quay.io/org/app:1","ref":"quay.io/org/app:1","age":1000}`))
	f.Add([]byte(`{"after":"` + string(x.Me.ID) + `"}`))
	f.Add([]byte("old 0\n\npublic/l/" + string(x.Me.ID) + "\n1\nCsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=\n\n— a AAAAAAEC\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := x.Reader.HandleReleases(t.Context(), "peer", b); err == nil {
			t.Errorf("releases given: %q", got)
		}
		if got, err := x.Reader.HandleRelease(t.Context(), "peer", b); err == nil {
			t.Errorf("release given: %q", got)
		}
		if got, err := x.HolderFinder.HandleLayer(t.Context(), "peer", b); err == nil {
			t.Errorf("torrent given: %q", got)
		}
		if got, err := x.Updater.HandleChunks(t.Context(), "peer", b); err == nil {
			t.Errorf("chunks given: %q", got)
		}
		if got, err := x.Pinner.HandleKeep(t.Context(), "peer", b); err == nil {
			t.Errorf("%q is answered with %q, and nothing is lent", b, got)
		}
		restricted := []string{peers.OpDocument, peers.OpPermit, peers.OpRecent, peers.OpPreheat, peers.OpLeave, peers.OpHolds}
		restricted = append(restricted, peers.OpRoster, peers.OpForward, peers.OpCached, peers.OpSpread)
		for _, op := range x.Operations() {
			if !slices.Contains(restricted, op.Name) {
				continue
			}
			if got, err := op.Answer(t.Context(), "peer", b); err == nil {
				t.Errorf("%s: a stranger gets %q, as if it were a member of the site", op.Name, got)
			}
		}
		if got, err := x.Forks.HandleFrozen(t.Context(), "peer", b); err == nil && string(got) != string(peers.Encode(peers.FrozenResponse{Authors: []string{}})) {
			t.Errorf("frozen logs given: %q", got)
		}
		got, err := x.Witnesses.HandleCosign(t.Context(), "peer", b)
		if err != nil {
			t.Fatal(err)
		}
		if a, err := witness.ParseAnswer(got); err != nil || a.Status == 200 {
			t.Errorf("cosigned: %q, %v", got, err)
		}
	})
}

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
	nothing, err := x.Catalog.Heads.Respond(reconcile.New(x.Catalog.Heads).First())
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Nothing is held, so nothing may be given but that nothing differs.
		if got, err := x.Reader.HandleLog(t.Context(), "", b); err == nil && len(bytes.Trim(got[1:], "\x00")) > 0 {
			t.Errorf("log given: %q", got)
		}
		if got, err := x.Reader.HandleHead(t.Context(), "", b); err == nil {
			t.Errorf("head given: %q", got)
		}
		if got, err := x.Reader.HandleGrowth(t.Context(), "", b); err == nil {
			t.Errorf("growth given: %q", got)
		}
		if got, err := x.Forks.HandleEvidence(t.Context(), "", b); err == nil {
			t.Errorf("evidence given: %q", got)
		}
		if got, err := x.Seeder.HandleInfo(t.Context(), "", b); err == nil {
			t.Errorf("info dictionary given: %q", got)
		}
		if got, err := x.Seeder.HandleBlob(t.Context(), "", b); err == nil {
			t.Errorf("blob given: %q", got)
		}
		if got, err := x.CopyFinder.HandleCopy(t.Context(), "", b); err == nil {
			t.Errorf("taken for a copy: %q", got)
		}
		if got, err := x.Syncer.HandleReconcile(t.Context(), "", b); err != nil && !errors.Is(err, api.ErrMalformed) {
			t.Errorf("comparing failed: %v", err)
		} else if err == nil && len(b) == 15 && !bytes.Equal(got, nothing) {
			t.Errorf("heads given: %q", got)
		}
	})
}
