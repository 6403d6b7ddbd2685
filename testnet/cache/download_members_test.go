package cache

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// startHolders starts a site whose n members have the images, on links of streamRate. The registry's link is then no
// faster than theirs.
func startHolders(w *world.World, n int, images ...*world.Image) world.Site {
	site := w.Site(n)
	for _, m := range site {
		for _, img := range images {
			m.Pull(img.Name).WantImage(img)
		}
	}
	for _, m := range site {
		m.LimitLink(streamRate)
	}
	w.Registry.LimitLink(streamRate)
	return site
}

// watchUpload returns a check of how many copies of img a member sends from now on.
func watchUpload(t *sim.T, m *world.Member, img *world.Image, least, most float64) (check func()) {
	before := m.Host.BytesSent()
	return func() {
		t.Helper()
		if got := float64(m.Host.BytesSent()-before) / float64(img.Size()); got < least || got > most {
			t.Errorf("%s sent %.2f copies of %s, want %.2f to %.2f", m, got, img.Name, least, most)
		}
	}
}

func TestDownloadFromUnequalHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", largeLayer)
		site := startHolders(w, 3, app)
		for i, speed := range []float64{1, 2, 4} {
			site[i].LimitLink(speed * streamRate)
			defer watchUpload(t, site[i], app, speed/7-0.1, speed/7+0.1)()
		}
		site.Add().Pull(app.Name).WantImage(app).WantWithin(oneStream / 7 * 14 / 10)
		w.Registry.WantCopies(app, 1.05)
	})
}

func TestDownloadAddsRegistryToSlowHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", largeLayer)
		site := startHolders(w, 2, app)
		w.Registry.LimitLink(40 * streamRate)
		site.Add().Pull(app.Name).WantImage(app).WantWithin(oneStream / 6)
	})
}
