package scenarios

import (
	"slices"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Members learn each other's zones, and a cold rollout over two zones costs the registry one copy.
func TestSiteZones(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, members := newPreheatLab(t, 5, func(i int, cfg *node.Config) { cfg.Site.Zone = []string{"east", "west"}[i%2] })
		for _, m := range members {
			testnet.Await(t, "the zones of all members", func() bool {
				all, err := m.Node.Primary().Site.SiteMembers(t.Context())
				return err == nil && !slices.ContainsFunc(all, func(s api.MemberStatus) bool { return s.Zone == "" })
			})
		}
		l := testnet.Image{Seed: 640, Layers: []int64{8 << 20, 70_000}}.Lay(t)
		o.Push(l, "1")
		o.Throttle(10e6)
		var wg sync.WaitGroup
		for _, m := range members {
			wg.Go(func() {
				if _, err := m.Try(o.Host + "/org/app:1"); err != nil {
					t.Error(err)
					return
				}
				m.WantAllBlobs(o.Host+"/org/app", l)
			})
		}
		wg.Wait()
		if d := fixture.LargestBlob(l); o.BytesSent(d) > l.Blobs[d]*105/100 {
			t.Errorf("the registry sent %d bytes for a layer of %d", o.BytesSent(d), l.Blobs[d])
		}
	})
}
