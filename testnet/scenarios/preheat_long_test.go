//go:build long

package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestPreheatTakesImageOutOfDonatedSpace(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, m := newPreheatLab(t, 2, func(i int, cfg *node.Config) { cfg.Storage.ShareRoom = int64(i) << 26 })
		sharer, donor := m[0].Node, m[1].Node
		fixture.SetAlias(t, donor, sharer, "alice")
		var names []string
		for i, platforms := range [][]string{nil, {"linux/amd64", "linux/arm64"}, nil, nil} {
			l := testnet.Image{Seed: uint64(940 + i), Layers: []int64{100_000}, Platforms: platforms}.Lay(t)
			o.Push(l, fmt.Sprint(i))
			name := fmt.Sprint(o.Host, "/org/app:", i)
			link := fixture.Share(t, sharer, api.ShareRequest{Name: name}).Magnet
			names = append(names, []string{name, name, link, o.Host + "/org/app@" + l.Root.Digest.String()}[i])
		}
		fixture.AwaitLogApplied(t, donor, sharer)
		time.Sleep(holderCheckInterval)
		testnet.Await(t, "the donated space to fill", func() bool { return len(spareImages(t, donor)) == len(names) })
		for i, name := range names {
			p := m[0].Preheat(t.Context(), api.PreheatRequest{Images: []string{name}, Site: true})["machine-1"]
			time.Sleep(holderCheckInterval) // the donor must not take it back
			if left := len(spareImages(t, donor)); p.State != api.FetchDone || left != len(names)-1-i {
				t.Errorf("preheating %s: %+v; %d donated images are left", name, p, left)
			}
		}
	})
}
