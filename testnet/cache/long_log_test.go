package cache

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The log exceeds a stranger's quota, and takes longer than all timeouts of a pull.
func TestFirstPullWaitsForLongLog(t *testing.T) {
	for by, name := range map[string]func(*world.Image) string{
		"tag":    func(img *world.Image) string { return img.Name },
		"digest": (*world.Image).ByDigest,
	} {
		t.Run(by, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, world.NoSecret)
				appendReleases(t, site[0].Node.Primary(), 700)
				img := site[0].Publish("app:1", 1000)
				stranger := site.Add(world.NoSecret, func(cfg *node.Config) {
					cfg.Quota.Base = quota.Room{Entries: 10, Bytes: 1 << 20}
				})
				time.Sleep(10 * time.Second) // it compares logs, and refuses this one
				site[0].LimitLink(6000)

				began := time.Now()
				stranger.Pull(name(img)).WantImage(img)
				if took := time.Since(began); took < 40*time.Second {
					t.Errorf("the pull took only %v, so it tests no timeout", took)
				}
			})
		})
	}
}

// The ledger has the release, but the node is still indexing the entries before it.
func TestFirstPullWhileLogIsIndexed(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		catalog := site[1].Node.Primary().Catalog
		catalog.Subscribe(func([]*ledger.Entry) { time.Sleep(5 * time.Second) })
		appendReleases(t, site[0].Node.Primary(), 1100)
		img := site[0].Publish("app:1", 1000)
		time.Sleep(time.Second)
		site[1].Pull(img.Name).WantImage(img)
	})
}

// A node that does not run leaves a long log out of its search index until somebody needs it.
func TestShortNameWaitsForSearchIndex(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x, stick := newTeam(t), "oci:"+t.TempDir()
		img := x.laptop.Publish("app:1", 1000)
		x.must(x.laptop.API().ExportStick(t.Context(), api.StickExportRequest{Export: stick, Targets: []api.StickTarget{{Name: img.Name}}}, nil))
		reader := x.w.Site(1, world.NoSecret, func(cfg *node.Config) { cfg.Bootstrap = nil })[0]
		reader.Stop()
		n, err := node.New(reader.Config, slog.New(slog.DiscardHandler))
		x.must(nil, err)
		defer n.Close()
		c, catalog := api.NewLocalClient(n.Handler()), n.Primary().Catalog
		catalog.SetBacklogThreshold(0)
		x.must(c.ImportStick(t.Context(), api.StickImportRequest{Source: stick}, nil))
		if catalog.Lag().Total == 0 {
			t.Fatal("the index is not behind")
		}
		if names, err := c.FullImages(t.Context(), "app:1", false); err != nil || len(names) != 1 {
			t.Errorf("app:1 means %v, %v; want one image", names, err)
		}
	})
}

func appendReleases(t *sim.T, x *network.Network, n int) {
	drafts := make([]ledger.Draft, n)
	for i := range drafts {
		r := ledgertest.Release("old", fmt.Sprint(i%10), i)
		drafts[i] = ledger.Draft{Statement: &r, Keys: []ledger.Key{x.Me.Key}}
	}
	if _, err := x.Ledger.AppendUnguarded(t.Context(), x.Me.ID, drafts); err != nil {
		t.Fatal(err)
	}
}
