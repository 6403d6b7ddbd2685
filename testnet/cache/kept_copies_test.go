package cache

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// copyRounds is long enough for a site to replace its planner, and to try several members.
const copyRounds = 4 * time.Minute

func twoCopies(cfg *node.Config) { cfg.Site.Copies = 2 }

func withoutLoginInOutage(cfg *node.Config) {
	cfg.OpenInOutage = []string{"registry.example.com/team/*"}
}

func holdersOf(site world.Site, img *world.Image) world.Site {
	return slices.DeleteFunc(slices.Clone(site), func(m *world.Member) bool { return !m.Has(img) })
}

func wantHolders(t *sim.T, site world.Site, img *world.Image, n int) {
	t.Helper()
	if got := holdersOf(site, img); len(got) != n {
		t.Fatalf("of %v, %v have %s; want %d", site, got, img.Name, n)
	}
}

// awaitPull repeats a pod's pull as the kubelet does, because a node needs several probes to confirm an outage.
func awaitPull(t *sim.T, m *world.Member, img *world.Image) {
	t.Helper()
	pod := m.Containerd().As("alice")
	for range 3 {
		if pod.Pull(img.Name).Got(img) {
			return
		}
		time.Sleep(10 * time.Second)
	}
	pod.Pull(img.Name).WantImage(img)
}

// Copies go to another zone, cost the registry nothing, and outlive all machines that have pulled the image.
func TestKeptCopies(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(3, twoCopies, world.Zone("east"))
		west := site.Add(twoCopies, world.Zone("west"))
		app := w.Registry.PushImage("org/app:1", testnet.Image{Layers: []int64{1 << 20}, Platforms: []string{"linux/amd64"}})
		site[0].Pull(app.Name).WantImage(app)
		before := w.Registry.Requests("/org/")
		time.Sleep(copyRounds)
		wantHolders(t, site, app, 2)
		wantHolders(t, world.Site{west}, app, 1)
		if n := w.Registry.Requests("/org/") - before; n != 0 {
			t.Errorf("the copy took %d requests to the registry", n)
		}

		stable := w.Registry.Tag("org/app:stable", app)
		site[0].Pull(stable.Name).WantImage(app)
		time.Sleep(copyRounds)
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Kill()
		time.Sleep(copyRounds)
		east := site[1:3]
		wantHolders(t, east, app, 1)

		first := holdersOf(east, app)
		removeImage(t, first[0], stable)
		removeImage(t, first[0], app)
		time.Sleep(copyRounds)
		wantHolders(t, first, app, 0)
		wantHolders(t, east, app, 1)
		west.Kill()
		east.Pull(stable.Name).WantImage(app)
	})
}

func TestKeptCopiesEvictOnlyOlderImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, twoCopies)
		app, own := w.Registry.Push("org/app:1", 2<<20), w.Registry.Push("org/own:1", 2<<20)
		site[0].Pull(app.Name).WantImage(app)
		small := site.Add(twoCopies, world.Quota(3<<20), func(cfg *node.Config) { cfg.Storage.Settle = time.Second })
		time.Sleep(time.Second)
		small.Pull(own.Name).WantImage(own)
		time.Sleep(copyRounds)
		wantHolders(t, site, app, 1)
		wantHolders(t, site, own, 2)

		newer := w.Registry.Push("org/app:2", 2<<20)
		site[0].Pull(newer.Name).WantImage(newer)
		time.Sleep(copyRounds)
		wantHolders(t, site, newer, 2)
		wantHolders(t, site, own, 1)
	})
}
