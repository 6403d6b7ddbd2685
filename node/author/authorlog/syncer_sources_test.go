package authorlog

import (
	"bytes"
	"context"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// holderNet has no index node. Its DHT names a dead holder, a stale one and, later, a current one.
type holderNet struct {
	*logNet
	author ledger.AuthorID
}

func (n holderNet) FindProviders(ctx context.Context, key []byte, _ int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, 3)
	go func() {
		defer close(found)
		if !bytes.Equal(key, peers.LogHolderKey(n.author)) {
			return
		}
		found <- peer.AddrInfo{ID: "gone"}
		found <- peer.AddrInfo{ID: "stale"}
		if retry.Sleep(ctx, stragglerWait*3/2) {
			found <- peer.AddrInfo{ID: "current"}
		}
	}()
	return found
}

func TestStaleAndDeadHoldersHideNoNewerCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stored bool
		ask    func(*Syncer, context.Context, ledger.AuthorID)
	}{
		"Require":   {false, (*Syncer).Require},
		"FetchLog":  {false, func(s *Syncer, ctx context.Context, a ledger.AuthorID) { s.FetchLog(ctx, a) }},
		"FetchRest": {true, func(s *Syncer, ctx context.Context, a ledger.AuthorID) { s.FetchRest(ctx, a) }},
		"Refresh":   {true, func(s *Syncer, ctx context.Context, a ledger.AuthorID) { _, _ = s.Refresh(ctx, a) }},
		"job": {true, func(s *Syncer, ctx context.Context, a ledger.AuthorID) {
			_ = s.fetchJob(ctx, syncJob{author: a, size: 3, tries: lookupAfterTries}, "peer")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // in real time, because the search index has global workers
			alice, stores := authortest.NewAuthor(t), authortest.OpenStores(t)
			if c.stored {
				authortest.ImportLog(t, stores.Ledger, alice)
			}
			nodes := map[peer.ID]*fixture{"peer": start(t, authortest.OpenStores(t), fixtureConfig{})}
			for _, holder := range []peer.ID{"stale", "current"} {
				alice.Release(t, string(holder), authortest.FakeInfohash)
				nodes[holder] = start(t, authortest.OpenStores(t), fixtureConfig{})
				authortest.ImportLog(t, nodes[holder].Ledger, alice)
			}
			x := start(t, stores, fixtureConfig{Net: holderNet{&logNet{nodes: nodes}, alice.ID}})
			c.ask(x.Syncer, t.Context(), alice.ID)
			x.wantSize(t, name, alice, 3)
		})
	}
}

// Holding an endorser's log must not prove that the user trusts the endorser.
func TestStrangersWhoEndorseUsedImagesRankHigher(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 3, 0)
	alice := authors[0]
	release, _, err := alice.Release(t, "1", authortest.FakeInfohash).Verify()
	must(t, err)
	net.upload(t, alice)
	x := start(t, authortest.OpenStores(t), fixtureConfig{Net: net})
	must(t, x.Syncer.CatchUp(t.Context(), alice.ID, "index"))
	for i, want := range []interest{noInterest, peerInterest} {
		by, said := authors[1+i], &ledger.Endorse{Author: alice.ID, Repo: "app", Digest: release.Release.Image.Digest}
		p, err := by.Ledger.Append(t.Context(), by.ID, []ledger.Key{by.Key}, said)
		must(t, err)
		x.Quotas.Touch(alice.ID, want == peerInterest)
		x.Syncer.Receive(t.Context(), "index", p.Encode())
		if got := x.Quotas.interestIn(by.ID, quota.Log{}); got != want {
			t.Errorf("endorser %d has rank %v, want %v", i, got, want)
		}
	}
}
