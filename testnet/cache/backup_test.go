package cache

import (
	"bytes"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// replaceByBackup starts m from a default backup of itself, which must report no loss.
func (x *team) replaceByBackup(m *world.Member) backup.Summary {
	x.t.Helper()
	archive, err := m.API().Backup(x.t.Context(), false)
	x.must(nil, err)
	var file bytes.Buffer
	s, err := backup.Pass(&file, archive)
	x.must(archive.Close(), err)
	if s.Lost != nil {
		x.t.Errorf("the backup lacks %s", s.Lost.Names())
	}
	m.LoseData()
	x.must(datadir.Restore(x.t.Context(), &file, m.Config.Home, true, slog.New(slog.DiscardHandler)))
	m.Start()
	time.Sleep(time.Minute) // it downloads the pins that their registries have
	if lost, err := m.API().LostBlobs(x.t.Context()); err != nil || lost.Count > 0 {
		x.t.Errorf("the restored node has lost %+v, %v", lost, err)
	}
	return s
}

func TestBackupHasOnlyCopies(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		m, registry := x.server, x.w.Registry
		replaced := x.publish(x.laptop, "app:1", x.image(1000)).Image
		kept := x.publish(x.laptop, "app:1", x.image(1001)).Image
		own, pushed := m.Publish("own:1", 1002), m.Push("team/web:1", x.image(1003))
		deleted, imported := registry.Push("org/deleted:1", 1004), registry.Push("org/imported:1", 1005)
		x.must(m.API().Pin(t.Context(), api.PinRequest{Target: deleted.Name}, nil))
		registry.DeleteTag(deleted.Name)

		registry.Sign(imported, world.Referrer)
		stick := "oci:" + t.TempDir()
		export := api.StickExportRequest{Export: stick, Targets: []api.StickTarget{{Name: imported.Name}}}
		x.must(x.laptop.API().ExportStick(t.Context(), export, nil))
		x.must(m.API().ImportStick(t.Context(), api.StickImportRequest{Source: stick}, nil))

		cached := registry.Push("org/cached:1", 1006)
		m.Pull(cached.Name).WantImage(cached)
		x.laptop.Stop()

		x.replaceByBackup(m)
		m.Pull(deleted.Name).WantImage(deleted)
		registry.Fail(http.StatusServiceUnavailable)
		if m.Has(cached) {
			t.Error("the backup has the cache")
		}
		x.must(m.API().Collect(t.Context(), api.CollectRequest{}, nil))
		for _, img := range []*world.Image{kept, own, pushed, imported} {
			m.Pull(img.Name).WantImage(img)
		}
		m.Pull(replaced.ByDigest()).WantImage(replaced)
		wantVerified(t, m.Containerd(), imported)
	})
}

func TestBackupOfCacheHasNoImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		m := x.w.Site(1, world.NoSecret)[0]
		for _, img := range []*world.Image{x.image(1000), x.publish(x.laptop, "app:1", x.image(1001)).Image} {
			m.Pull(img.ByDigest()).WantImage(img)
		}
		time.Sleep(time.Minute)
		var none bytes.Buffer
		x.must(nil, m.Node.Primary().Backup(t.Context(), &none, api.NoImages))
		want, err := backup.Pass(new(bytes.Buffer), &none)
		x.must(nil, err)
		if got := x.replaceByBackup(m); got.Total != want.Total {
			t.Errorf("the backup has %+v, want %+v as without images", got.Total, want.Total)
		}
	})
}

func TestBackupOfGatewayOmitsConfirmedReleases(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		gateway := x.gateway()
		released := gateway.Push("acme/app:1", x.image(1000))
		time.Sleep(time.Minute)
		if s := x.replaceByBackup(gateway); s.Files > 0 {
			t.Errorf("the backup has %d files, want none", s.Files)
		}
		gateway.Pull(released.Name).WantImage(released)

		platform := x.image(1001)
		gateway.Push("acme/app@"+platform.Root.Digest.String(), platform) // it waits for its merge
		x.replaceByBackup(gateway)
		if !gateway.Has(platform) {
			t.Error("the backup lacks a push that is not released")
		}
	})
}
