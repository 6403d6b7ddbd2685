package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A node without space verifies a layer of up to 32 MiB in memory, and streams a larger one.
const (
	bufferedLayer = 4 << 20
	streamedLayer = 36 << 20
)

// A fullNodeCase has a member with a layer of this size, and one without space for it.
type fullNodeCase struct {
	size             int64
	noSecret, outage bool
}

func (c fullNodeCase) start(t *sim.T) (w *world.World, app *world.Image, holder, full *world.Member) {
	var settings []world.Setting
	if c.noSecret {
		settings = append(settings, world.NoSecret)
	}
	w = world.New(t)
	app = w.Registry.Push("org/app:1.0", c.size)
	site := w.Site(1, settings...)
	site.Pull(app.Name).WantImage(app)
	full = site.Add(append(settings, world.Quota(1<<20))...)
	if c.outage {
		w.Registry.Fail(503)
	}
	return w, app, site[0], full
}

func TestDownloadOnFullNodeInRangesInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, app, _, full := fullNodeCase{size: streamedLayer, outage: true}.start(t)
		full.Containerd().InRanges(5).Pull(app.Name).WantImage(app)
	})
}

// The node does not split a layer that its client has split already.
func TestDownloadOnFullNodeInRanges(t *testing.T) {
	for name, limit := range map[string]func(*world.Registry){
		"slow connections": func(r *world.Registry) { r.Throttle(2 << 20) },
		"slow link":        func(r *world.Registry) { r.LimitLink(12 << 20) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app := w.Registry.Push("org/app:1.0", 24<<20)
				limit(w.Registry)
				client := w.Site(1, world.Quota(1<<20))[0].Containerd().InRanges(4)
				p := client.Pull(app.Name).WantImage(app)
				w.Registry.WantCopies(app, 1.1)
				p.WantWithin(client.WithoutNode().Pull(app.Name).WantImage(app).Took * 11 / 10)
			})
		})
	}
}

// The first range is passed on. The others find space, and the node stores the layer, with that range once more.
func TestDownloadOnFullNodeFindsSpaceBetweenRanges(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const settle = 500 * time.Millisecond
		w := world.New(t)
		old, app := w.Registry.Push("org/old:1.0", bufferedLayer), w.Registry.Push("org/app:1.0", bufferedLayer)
		m := w.Site(2, world.Quota(bufferedLayer*3/2), func(cfg *node.Config) { cfg.Storage.Settle = settle })[0]
		m.Pull(old.Name).WantImage(old)
		w.Registry.Throttle(2 << 20) // few bytes are in flight when the client hangs up
		layer := world.RequestFor(fixture.LargestBlob(app.Layout))
		w.Registry.BreakRequest(layer, 2, world.Late(settle)) // the first request is a probe of one byte
		m.Containerd().InRanges(4).Pull(app.Name).WantImage(app)
		if lines := m.Logged("passing on a blob"); len(lines) != 1 {
			t.Errorf("want one range that is passed on, got %q", lines)
		}
		testnet.Await(t, "the node to store the image", func() bool { return m.Has(app) })
		w.Registry.WantCopies(app, 1.5)
	})
}

func TestDownloadOnFullNodeNeedsLogin(t *testing.T) {
	for name, size := range map[string]int64{"small": bufferedLayer, "large": streamedLayer} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				app, public := w.Registry.Push("org/app:1.0", size), w.Registry.Push("org/public:1.0", 1000)
				w.Registry.MakePrivate(app.Name, "alice")
				site := w.Site(1, world.ClientLogins)
				site[0].Containerd().As("alice").Pull(app.Name).WantImage(app)
				client := site.Add(world.ClientLogins, world.Quota(1<<20)).Containerd()
				client.As("alice").Pull(app.Name).WantImage(app)
				w.Registry.WantCopies(app, 1.05)

				client.WantNoPartOf(app)
				client.WantNoPartOf(app, public.Name)
				w.Registry.Fail(503)
				client.WantNoPartOf(app)
				client.WantNoPartOf(app, public.Name)
			})
		})
	}
}
