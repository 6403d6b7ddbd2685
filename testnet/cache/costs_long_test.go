//go:build long

package cache

import (
	"runtime"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A cost is what a registry sees: all requests, the pulls that Docker Hub would count, and the kB of manifests and blobs.
type cost struct{ requests, pulls, kB int }

// everydayCosts lists steps that one node takes in this order, with their costs at a registry that announces a pull
// limit, and at one that does not. Users pay these every day, so raise no number for the sake of a rare case.
var everydayCosts = []struct {
	step               string
	image              string
	run                func(*sim.T, *world.Member, *world.Image)
	limited, unlimited cost
}{
	{"cold pull", "pulled", pullImage, cost{7, 1, 172}, cost{7, 1, 172}},
	{"warm pull", "pulled", pullImage, cost{3, 0, 0}, cost{3, 0, 0}},
	{"pin", "pinned", pinImage, cost{7, 1, 172}, cost{41, 8, 182}},
	{"fetch", "fetched", fetchImage, cost{7, 1, 172}, cost{40, 8, 182}},
	{"warm fetch", "fetched", fetchImage, cost{3, 0, 0}, cost{6, 0, 0}},
	{"preheat", "preheated", preheatImage, cost{7, 1, 172}, cost{40, 8, 182}},
	{"restart", "", restartNode, cost{0, 0, 0}, cost{0, 0, 0}},
	{"idle day", "", idleDay, cost{0, 0, 0}, cost{0, 0, 0}},
	{"pin of a cached digest", "pulled", pinDigest, cost{3, 0, 0}, cost{36, 7, 11}},
}

func TestEverydayCosts(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(48 * time.Hour)
		w := world.New(t)
		limited, unlimited := newMeter(w.Registry), newMeter(w.AddRegistry("free.example.com", "203.0.113.77"))
		limited.registry.AnnounceLimit()
		m := w.Site(1)[0]
		for _, c := range everydayCosts {
			if c.image == "" {
				c.run(t, m, nil)
			} else {
				c.run(t, m, limited.image(c.image))
				c.run(t, m, unlimited.image(c.image))
			}
			time.Sleep(10 * time.Minute) // work in the background counts too
			got, want := [2]cost{limited.read(), unlimited.read()}, [2]cost{c.limited, c.unlimited}
			if got != want {
				t.Errorf("%s costs %v, want %v", c.step, got, want)
			}
		}
	})
}

// A meter measures the costs at one registry.
type meter struct {
	registry *world.Registry
	images   map[string]*world.Image

	requests, pulls int // at the last reading
	bytes           int64
}

func newMeter(r *world.Registry) *meter {
	r.RequireTokens()
	return &meter{registry: r, images: map[string]*world.Image{}}
}

func (m *meter) image(name string) *world.Image {
	if m.images[name] == nil {
		m.images[name] = m.registry.PushOfficial("library/" + name + ":1")
	}
	return m.images[name]
}

// read returns the cost since the last reading.
func (m *meter) read() cost {
	last := *m
	m.requests, m.pulls, m.bytes = m.registry.Requests(""), 0, 0
	for _, img := range m.images {
		m.pulls += m.registry.CountedPulls(img)
		m.bytes += m.registry.BytesSent(img)
	}
	return cost{m.requests - last.requests, m.pulls - last.pulls, int(m.bytes-last.bytes+999) / 1000}
}

func pullImage(_ *sim.T, m *world.Member, img *world.Image) {
	m.Containerd().On(runtime.GOARCH).Pull(img.Name).WantImage(img)
}

func pinDigest(t *sim.T, m *world.Member, img *world.Image) {
	pinImage(t, m, &world.Image{Name: img.ByDigest()})
}

func fetchImage(t *sim.T, m *world.Member, img *world.Image) {
	if _, err := m.API().Fetch(t.Context(), api.FetchRequest{Target: img.Name}, nil); err != nil {
		t.Fatal(err)
	}
}

func preheatImage(t *sim.T, m *world.Member, img *world.Image) {
	if _, err := m.API().Preheat(t.Context(), api.PreheatRequest{Images: []string{img.Name}, Site: true}, nil); err != nil {
		t.Fatal(err)
	}
}

func restartNode(_ *sim.T, m *world.Member, _ *world.Image) { m.Restart() }

func idleDay(*sim.T, *world.Member, *world.Image) { time.Sleep(24 * time.Hour) }

// Members that get an image from each other have seen no header of its registry, and still spend no pulls.
func TestPreheatedSiteCostsOnePull(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.AnnounceLimit()
		site, app := w.Site(3), w.Registry.PushOfficial("library/app:1")
		preheatImage(t, site[0], app)
		if n := w.Registry.CountedPulls(app); n != 1 {
			t.Errorf("it costs %d pulls", n)
		}
	})
}
