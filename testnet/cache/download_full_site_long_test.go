//go:build long

package cache

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestFullSiteTakesOneCopy(t *testing.T) {
	for name, c := range map[string]struct {
		members  int
		layers   []int64
		stagger  time.Duration
		inMemory bool // the clients are not containerd
	}{
		"at once":             {members: 5, layers: []int64{hugeLayer}, inMemory: true},
		"staggered":           {members: 5, layers: []int64{hugeLayer}, stagger: 3500 * time.Millisecond},
		"small and staggered": {members: 5, layers: []int64{bufferedLayer, 2 << 20}, stagger: time.Second, inMemory: true},
		"with trackers":       {members: 9, layers: []int64{streamedLayer}, stagger: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app := w.Registry.Push("org/app:1.0", c.layers...)
				var pulls world.Pulls
				for _, m := range startFullSite(t, w, c.members) {
					client := m.Containerd()
					if !c.inMemory {
						client = client.Storing()
					}
					pulls = append(pulls, client.StartPull(app.Name))
					time.Sleep(c.stagger)
				}
				pulls.WantImage(app).WantWithin(13 * time.Second)
				w.Registry.WantCopies(app, 1.05)
			})
		})
	}
}

// The first member downloads for the two others.
func TestFullSiteOutlastsMember(t *testing.T) {
	freeze := func(t *sim.T, m *world.Member, _ *world.Pull) { t.Cleanup(m.Freeze()) }
	for name, c := range map[string]struct {
		victim int
		fault  func(*sim.T, *world.Member, *world.Pull)
	}{
		"first is killed":  {0, func(_ *sim.T, m *world.Member, _ *world.Pull) { m.Kill() }},
		"first hangs up":   {0, func(_ *sim.T, _ *world.Member, p *world.Pull) { p.HangUp() }},
		"first freezes":    {0, freeze},
		"follower freezes": {1, freeze},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app, site := w.Registry.Push("org/app:1.0", hugeLayer), startFullSite(t, w, 3)
				pulls := site[:1].StartPull(app.Name)
				time.Sleep(time.Second)
				pulls = append(pulls, site[1:].StartPull(app.Name)...)
				time.Sleep(4 * time.Second)
				c.fault(t, site[c.victim], pulls[c.victim])
				slices.Delete(pulls, c.victim, c.victim+1).WantImage(app).WantWithin(16 * time.Second)
				w.Registry.WantCopies(app, 1.2)
			})
		})
	}
}

// The last member comes too late for the memory of the first, and gets the layer from the one with space.
func TestFullSiteUsesMemberWithSpace(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app, site := w.Registry.Push("org/app:1.0", hugeLayer), startFullSite(t, w, 2)
		var pulls world.Pulls
		spacious := site.Add()
		for _, m := range []*world.Member{site[0], spacious, site[1]} {
			pulls = append(pulls, m.StartPull(app.Name))
			time.Sleep(3 * time.Second)
		}
		pulls.WantImage(app)
		w.Registry.WantCopies(app, 1.05)
	})
}
