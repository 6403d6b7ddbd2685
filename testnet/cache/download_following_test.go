package cache

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// followedLayer takes one holder eight seconds.
const followedLayer = 8 * streamRate

// wantBreaksOff checks that a pull of img fails before the client has all of a wrong layer.
func wantBreaksOff(t *sim.T, c world.Client, img *world.Image) {
	t.Helper()
	if p := c.VerifyAtEnd().Pull(img.Name); !errors.Is(p.Err, io.ErrUnexpectedEOF) {
		t.Errorf("%s; want a response that breaks off", p)
	}
}

func TestDownloadFromMemberFlowsThrough(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", followedLayer)
		site := startHolders(w, 1, app)
		p := site.Add().StartPull(app.Name)
		time.Sleep(4 * time.Second)
		if got := p.Received(); got < followedLayer/4 {
			t.Errorf("the client has %d of %d bytes after half of the time", got, followedLayer)
		}
		p.WantImage(app)
	})
}

// The next pulls see no wrong byte, even if another member and another layer are damaged too.
func TestThreatDamagedMemberFailsOnePull(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app, next := w.Registry.Push("org/app:1.0", followedLayer), w.Registry.Push("org/next:1.0", followedLayer)
		site := startHolders(w, 2, app, next)
		m := site.Add()
		time.Sleep(time.Minute) // the holders finish their own checks
		for _, holder := range site[:2] {
			holder.Corrupt(fixture.LargestBlob(app.Layout))
			holder.Corrupt(fixture.LargestBlob(next.Layout))
		}
		wantBreaksOff(t, m.Containerd(), app)
		m.Pull(next.Name).WantImage(next)
		m.Pull(app.Name).WantImage(app)
	})
}

func TestThreatDamagedMemberSpoilsNoRange(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", followedLayer)
		site, layer := startHolders(w, 1, app), fixture.LargestBlob(app.Layout)
		m := site.Add()
		site[0].Corrupt(layer)
		m.Containerd().PullRange(app.Name, layer, 0, followedLayer/2).WantImage(app)
	})
}

func TestThreatLyingNeighbourFailsNoPull(t *testing.T) {
	for name, holders := range map[string]int{"alone": 0, "beside a member": 1} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app := w.Registry.Push("org/app:1.0", 3*followedLayer)
				site := w.Site(1 + holders)
				stranger := site.Add(world.NoSecret)
				site[1:].Pull(app.Name).WantImage(app)
				for _, holder := range site[1:] {
					holder.LimitLink(10 * streamRate)
				}
				stranger.Corrupt(fixture.LargestBlob(app.Layout))
				site[0].Pull(app.Name).WantImage(app)
			})
		})
	}
}
