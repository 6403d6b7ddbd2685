//go:build long

package scenarios

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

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
			if err := reader.Primary().Syncer.CatchUp(ctx, a.ID, teller.ID()); err != nil {
				t.Fatal(err)
			}
			return a
		}
		friend := take(func(h *testnet.History) { h.Share(registry, "library/postgres", "17", "good", day) })
		if err := reader.Primary().Actions.People.SetAlias(ctx, api.Alias{Name: "alice", Author: string(friend.ID)}); err != nil {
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
		fake, err := reader.Primary().Actions.Images.Show(ctx, "docker.io/1ibrary/postgres:17")
		if err != nil || fake.Shared.LooksLike == nil || fake.Shared.LooksLike.Ref != "docker.io/library/postgres" {
			t.Errorf("the other name is %+v, %+v, %v", fake, fake.Shared, err)
		}
	})
}
