package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// awaitSiteView waits until n lists these members, each as NAME or NAME:REASON.
func awaitSiteView(t testing.TB, n *testnet.Node, want string) {
	t.Helper()
	testnet.AwaitNil(t, want, func() error {
		all, err := n.Primary().Site.SiteMembers(t.Context())
		var got []string
		for _, m := range all {
			got = append(got, strings.TrimSuffix(m.Name+":"+m.Reason, ":"))
		}
		if err == nil && strings.Join(got, " ") != want {
			return fmt.Errorf("the members are %s", got)
		}
		return err
	})
}

// In a chain of members, views and preheats reach the far end. Missing members keep their names across a restart.
func TestSiteFanout(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, secret := fixture.NewOrigin(t), officeSecret(t)
		net := testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
			cfg.Site = site.Config{Name: "office", SecretFile: secret, Machine: fmt.Sprint("m", i)}
		}).Start()
		m := net.Nodes()
		net.Cut(m[0], m[2])
		net.Cut(m[0], m[3])
		net.Cut(m[1], m[3])
		for i := range 3 {
			m[i].Connect(m[i+1])
		}
		awaitSiteView(t, m[0], "m0 m1 m2 m3")

		l := testnet.Image{Seed: 640, Layers: []int64{200_000}}.Lay(t)
		o.Push(l, "1")
		req := api.PreheatRequest{Images: []string{o.Host + "/org/app:1"}, Site: true}
		got := fixture.NewPuller(t, m[0]).Preheat(t.Context(), req)
		if len(got) != 4 || got["m3"].State != api.FetchDone || !fixture.NewPuller(t, m[3]).HasAll(l) {
			t.Errorf("preheated: %+v", got)
		}

		net.Cut(m[2], m[3])
		awaitSiteView(t, m[0], "m0 m1 m2 m3:silent")
		for _, n := range m {
			n.Stop()
		}
		awaitSiteView(t, m[0].Start(), "m0 m1:silent m2:silent m3:silent")
	})
}

// Both ends count a cached layer, and see each other's address. Only members learn host names.
func TestPeersCountCachedLayers(t *testing.T) {
	for _, name := range []string{"", "alice"} {
		t.Run("name="+name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				const size = 2 << 20
				o, secret := fixture.NewOrigin(t), officeSecret(t)
				m := onOneLAN(testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
					if i == 0 || name != "" {
						cfg.Site = site.Config{Name: "office", SecretFile: secret, Machine: "alice"}
					}
				})).Nodes()
				l := testnet.Image{Seed: 641, Layers: []int64{size}}.Lay(t)
				o.Push(l, "1")
				for _, n := range m {
					p := fixture.NewPuller(t, n)
					p.Pull(o.Host + "/org/app:1")
					p.WantAllBlobs(o.Host+"/org/app", l)
				}
				isOneCopy := func(n int64) bool { return n >= size && n < size*11/10 }
				testnet.AwaitNil(t, "the layer to be counted", func() error {
					bob, _ := m[0].Primary().ListPeers(t.Context())
					alice, _ := m[1].Primary().ListPeers(t.Context())
					if len(alice) != 1 || len(bob) != 1 || alice[0].Name != name || alice[0].Address == "" ||
						!isOneCopy(alice[0].BytesFrom) || !isOneCopy(bob[0].BytesTo) {
						return fmt.Errorf("alice is %+v, bob is %+v", alice, bob)
					}
					return nil
				})
			})
		})
	}
}
