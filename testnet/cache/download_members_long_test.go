//go:build long

package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestDownloadFromFourHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", largeLayer)
		site := startHolders(w, 4, app)
		site.Add().Pull(app.Name).WantImage(app).WantWithin(oneStream * 35 / 100)
		w.Registry.WantCopies(app, 1.05)
	})
}

func TestDownloadPrefersOwnZone(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", largeLayer)
		site := w.Site(2, world.Zone("east"))
		remote := site.Add(world.Zone("west"))
		m := site.Add(world.Zone("east"))
		site[:3].Pull(app.Name).WantImage(app)
		for _, holder := range site[:3] {
			holder.LimitLink(8 * streamRate)
		}
		w.Registry.LimitLink(streamRate)
		defer watchUpload(t, remote, app, 0, 0.02)()
		m.Pull(app.Name).WantImage(app).WantWithin(oneStream / 16 * 14 / 10)
	})
}

// The two other holders take over the ranges, so the pull takes about as long as with these alone.
func TestDownloadLeavesFailingHolder(t *testing.T) {
	for name, fault := range map[string]func(*sim.T, *world.Member){
		"frozen": func(t *sim.T, m *world.Member) { t.Cleanup(m.Freeze()) },
		"slow":   func(_ *sim.T, m *world.Member) { m.LimitLink(streamRate / 50) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app := w.Registry.Push("org/app:1.0", largeLayer)
				site := startHolders(w, 3, app)
				p := site.Add().StartPull(app.Name)
				time.Sleep(3 * time.Second)
				fault(t, site[0])
				p.WantImage(app).WantWithin(oneStream * 6 / 10)
				w.Registry.WantCopies(app, 1.05)
			})
		})
	}
}

// The registry sends one copy in a quarter of oneStream, and a member four. So members must relay while they download:
// waiting for a complete copy would take twice that.
func TestDownloadOnColdSite(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		site := w.Site(5)
		for _, m := range site {
			m.LimitLink(16 * streamRate)
		}
		w.Registry.LimitLink(4 * streamRate)
		site.Pull(app.Name).WantImage(app).WantWithin(oneStream * 3 / 8)
		w.Registry.WantCopies(app, 1.05)
	})
}

func TestDownloadOnColdSiteWithFastLinks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Site(5).Pull(app.Name).WantImage(app).WantWithin(oneStream / 4)
		w.Registry.WantCopies(app, 1.05)
	})
}

// The second attempt sees no wrong byte. The next download uses all holders but the one that lied.
func TestDownloadBlamesOnlyTheLiar(t *testing.T) {
	for _, registry := range []string{"up", "down"} {
		t.Run("registry "+registry, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app, next := w.Registry.Push("org/app:1.0", 16<<20), w.Registry.Push("org/next:1.0", 16<<20)
				site := startHolders(w, 4, app, next)
				liar, honest := site[0], site[1:]
				m := site.Add(func(c *node.Config) { c.EncryptLAN = true }) // wrong plaintext is blamed on nobody
				if registry == "down" {
					w.Registry.Fail(503)
				}
				liar.Corrupt(fixture.LargestBlob(app.Layout))
				wantLies := watchUpload(t, liar, app, 0.01, 2)
				client := m.Containerd().WithFallback() // the node must not send it to a registry that is down
				wantBreaksOff(t, client, app)
				client.Pull(app.Name).WantImage(app)
				wantLies()
				time.Sleep(2 * time.Minute) // the liar repairs its copy from the others, which must not count below

				defer watchUpload(t, liar, next, 0, 0.01)()
				for _, holder := range honest {
					defer watchUpload(t, holder, next, 0.15, 0.55)()
				}
				m.Pull(next.Name).WantImage(next)
			})
		})
	}
}
