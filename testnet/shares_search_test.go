package main_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A shared image is one search result, based on the authors that the user trusts. Conflicting shares by others are
// listed with it.
func TestSharedImageIsFound(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		good, bad := testnet.Image{Seed: 901, Layers: []int64{5000}}.Lay(t), testnet.Image{Seed: 902, Layers: []int64{5000}}.Lay(t)
		net := fixture.DistantNodes(t, 3)
		alice, mallory, reader := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app:1.0"
		o.Push(good, "1.0")
		fixture.Share(t, alice, exchange.ShareRequest{Name: name})
		o.Push(bad, "1.0")
		fixture.Share(t, mallory, exchange.ShareRequest{Name: name})
		fixture.AwaitLogApplied(t, reader, alice)
		fixture.AwaitLogApplied(t, reader, mallory)
		sees := func(disputed bool, first string) {
			t.Helper()
			testnet.Await(t, "the reader to find it", func() bool { f := reader.Search("app"); return len(f) == 1 && f[0].Shared.People == 2 })
			f := reader.Search("app")[0]
			if f.Ref != name || f.Author != "" || f.Shared.Disputed != disputed || len(f.Shared.Digests) != 2 || first != "" && f.Digest != first || f.Digest != f.Shared.Digests[0].Digest || f.Magnet != f.Shared.Digests[0].Magnet {
				t.Errorf("found %+v, %+v", f, f.Shared)
			}
		}
		sees(true, "")
		fixture.SetAlias(t, reader, alice, "alice")
		sees(false, good.Root.Digest.String())
		shown, err := reader.Exchange().Show(t.Context(), name)
		if err != nil || cmp.Diff([]string{"alice"}, shown.Shared.Trusted) != "" || cmp.Diff([]string{"alice"}, shown.Shared.Digests[0].Trusted) != "" || shown.Shared.Digests[1].Digest != bad.Root.Digest.String() {
			t.Errorf("shown %+v, %+v, %v", shown, shown.Shared, err)
		}
		if got := reader.Fetch(shown.Magnet); got.Digest != good.Root.Digest.String() {
			t.Errorf("fetched %+v", got)
		}
		if _, err := reader.Exchange().Verify(t.Context(), name, nil); !errors.Is(err, exchange.ErrNotFound) {
			t.Errorf("sharing is taken for signing: %v", err)
		}
	})
}

// Hundreds of fake authors, with false shares of a popular name and its look-alikes, can neither hide it in search nor
// change its result.
func TestThreatMadeUpSharers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const registry = "docker.io"
		crowd := 200
		if testenv.Nightly() {
			crowd = 1000
		}
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
			cfg.Quota.WorkBits = -1
			cfg.Quota.PeerAuthors = quota.Rate{PerSecond: 1e6, Burst: 1e6}
		}).Start()
		reader := net.Node(0)
		teller := net.Hostile().Connect(reader)
		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		day := time.Date(2026, 12, 3, 0, 0, 0, 0, time.UTC)
		take := func(say func(h *testnet.History)) *testnet.Author {
			a := testnet.Idler(t)
			h := a.History()
			say(h)
			h.Serve(teller)
			if err := reader.Exchange().CatchUp(ctx, a.ID, teller.ID()); err != nil {
				t.Fatal(err)
			}
			return a
		}
		friend := take(func(h *testnet.History) { h.Share(registry, "library/postgres", "17", "good", day) })
		if err := reader.Exchange().SetAlias(ctx, exchange.Alias{Name: "alice", Author: string(friend.ID)}); err != nil {
			t.Fatal(err)
		}
		for i := range crowd {
			take(func(h *testnet.History) {
				h.Share(registry, "library/postgres", "17", "evil", day.AddDate(-1, 0, 0))
				h.Share(registry, "1ibrary/postgres", "17", "evil", day)
				h.Share(registry, "library/postgres", "1."+string(rune('a'+i%26)), "evil", day)
			})
		}
		found := reader.Search("postgres")
		want := testnet.Invent("library/postgres", "good").Image.Digest.String()
		if f := found[0]; f.Ref != "docker.io/library/postgres:17" || f.Digest != want || f.Shared.People != crowd+1 || f.Shared.Disputed || f.Shared.LooksLike != nil || !f.Shared.Since.Equal(day) {
			t.Errorf("first is %+v, %+v", f, f.Shared)
		}
		names := map[string]int{}
		for _, f := range found {
			if names[f.Ref]++; names[f.Ref] > 1 {
				t.Errorf("%s is found twice", f.Ref)
			}
		}
		fake, err := reader.Exchange().Show(ctx, "docker.io/1ibrary/postgres:17")
		if err != nil || fake.Shared.LooksLike == nil || fake.Shared.LooksLike.Ref != "docker.io/library/postgres" {
			t.Errorf("the other name is %+v, %+v, %v", fake, fake.Shared, err)
		}
	})
}
