package cache

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A backup without images has the records of the pushes, but not their files.
func TestGatewayWithoutItsFiles(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		gateway := x.gateway()
		img := gateway.Push("acme/app:1", x.image(1000))
		gateway.Stop()
		for d := range img.Blobs {
			x.must(nil, os.Remove(filepath.Join(gateway.Config.Home, "blobs", "sha256", d.Encoded())))
		}
		gateway.Start()
		time.Sleep(time.Minute)
		if s, err := gateway.API().Status(t.Context()); err != nil || s.MissingReleases != nil {
			t.Errorf("the status misses %+v, %v; want nothing", s.MissingReleases, err)
		}
		later := gateway.Push("acme/app:later", x.image(1000))
		time.Sleep(5 * time.Minute)
		x.must(gateway.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil))
		if gateway.Has(later) {
			t.Error("the lost files stop the eviction of others")
		}
		gateway.Pull(img.ByDigest()).WantImage(img)
		gateway.Pull(img.Name).WantImage(img)
		gateway.Push("acme/app:2", img)
	})
}

func TestGatewayRefusesRevokedDigest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		gateway := x.gateway()
		img := gateway.Push("acme/app:1", x.image(1000))
		x.must(x.laptop.API().Revoke(t.Context(), api.RevokeRequest{Target: img.Root.Digest.String()}))
		time.Sleep(time.Minute)
		gateway.Pull(img.ByDigest()).WantNothing()
	})
}

func TestGatewayKeepsReleasesOfFormerKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(time.Hour)
		x := newTeam(t)
		gateway := x.laptop
		x.server.Follow(gateway, "*")
		gateway.Config.Network = gateway.Node.Primary().Ledger.Network()
		asGateway(&gateway.Config)
		gateway.Restart()
		img := gateway.Push("acme/app:1", x.image(1000))
		x.server.Stop()
		gateway.Config.Keeper = nil
		gateway.Restart()
		time.Sleep(5 * time.Minute)
		x.must(gateway.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil))
		if !gateway.Has(img) {
			t.Fatal("the only copy was evicted")
		}

		next := x.w.Site(1, world.NoSecret)[0]
		world.Keeper(next)(&gateway.Config)
		gateway.Restart()
		time.Sleep(time.Minute)
		next.Follow(gateway, "*")
		gateway.Push("acme/app:2", x.image(1000))
		time.Sleep(20 * time.Minute)
		x.must(gateway.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil))
		if gateway.Has(img) || !next.Has(img) {
			t.Errorf("the gateway has the image: %t, and its new keeper: %t", gateway.Has(img), next.Has(img))
		}
	})
}

func TestUsedGatewayNeedsItsKey(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		gateway := x.gateway()
		network := gateway.Node.Primary().Ledger.Network()
		gateway.Stop()
		gateway.Config.CIKey, gateway.Config.Network = "", network
		x.wantError(gateway.TryStart(), "DOCKCHAIN_CI_KEY")
	})
}

func TestPrivateGatewayNeedsItsKey(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		m := x.w.Site(1, world.NoSecret)[0]
		x.must(m.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "corp"}))
		m.Stop()
		m.Config.Home, m.Config.Network, m.Config.BitTorrent = datadir.SecondaryHome(m.Config.Home, "corp"), "", ""
		asGateway(&m.Config)
		x.wantError(m.TryStart(), "DOCKCHAIN_CI_KEY")
	})
}

func TestReleasesAtKeeperAreNotMissing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(time.Hour)
		x := newTeam(t)
		gateway := x.gateway()
		x.publish(x.laptop, "app:1", x.image(100))
		gateway.Push("acme/app:1", x.image(100))
		x.publish(x.laptop, "app:2", x.image(100)) // the laptop reads the gateway's entry first
		time.Sleep(5 * time.Minute)
		for _, m := range []*world.Member{gateway, x.laptop} {
			if s, err := m.API().Status(t.Context()); err != nil || s.MissingReleases != nil {
				t.Errorf("the status of %s misses %+v, %v; want nothing", m, s.MissingReleases, err)
			}
		}
	})
}

func TestNodeWithCIKeyMissesNoRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.server.Follow(x.laptop, "*")
		x.publish(x.laptop, "app:1", x.image(100))
		job := x.w.Job(x.laptop.CIKey())
		x.publish(job, "app:2", x.image(100)) // the job reads the laptop's entry first
		if s, err := job.API().Status(t.Context()); err != nil || s.MissingReleases != nil {
			t.Errorf("the status misses %+v, %v; want nothing", s.MissingReleases, err)
		}
	})
}

func TestSigningGatewayMissesWhatItsKeeperLacks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(time.Hour)
		x := newTeam(t)
		gateway := x.laptop
		kept := x.publish(gateway, "app:1", x.image(100)).Image
		keeper := gateway.Config.Keeper
		gateway.Config.Keeper = nil
		gateway.Restart()
		lost := x.image(100)
		x.must(nil, gateway.StartPublish("other:1", lost).Wait().Err)
		gateway.Config.Keeper, gateway.Config.Network = keeper, gateway.Node.Primary().Ledger.Network()
		asGateway(&gateway.Config)
		gateway.Stop()
		for _, img := range []*world.Image{kept, lost} {
			x.must(nil, os.Remove(filepath.Join(gateway.Config.Home, "blobs", "sha256", img.Root.Digest.Encoded())))
		}
		gateway.Start()
		time.Sleep(5 * time.Minute)
		s, err := gateway.API().Status(t.Context())
		if m := s.MissingReleases; err != nil || m == nil || !slices.Equal(m.Refs, []string{"me/other:1"}) {
			t.Errorf("the status misses %+v, %v; want only me/other:1", m, err)
		}
	})
}
