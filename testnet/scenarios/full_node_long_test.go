//go:build long

package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestFullNodePassesLargeSharedLayerOn(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.NoSecret)
		m := site.Add(world.NoSecret, world.Quota(1), func(cfg *node.Config) { cfg.Site.Off = true })
		app := w.Registry.Push("org/app:1", streamedLayer)
		if _, err := site[0].Node.Primary().Sharer.Share(t.Context(), api.ShareRequest{Name: app.Name}, nil); err != nil {
			t.Fatal(err)
		}
		m.AwaitLog(site[0])
		if _, err := m.API().Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{site[0].Author()}}); err != nil {
			t.Fatal(err)
		}
		w.Registry.Fail(503)
		m.Pull(app.ByDigest()).WantImage(app)
		m.Containerd().InRanges(3).Pull(app.ByDigest()).WantImage(app)
	})
}
