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

// In most download scenarios, one connection or one holder needs oneStream for the layer.
const (
	largeLayer = 32 << 20
	streamRate = 512 << 10 // bytes a second
	oneStream  = largeLayer / streamRate * time.Second
)

// throttledWorld returns a world whose registry has an image with one large layer, and limits each connection.
func throttledWorld(t *sim.T) (*world.World, *world.Image) {
	w := world.New(t)
	w.Registry.Throttle(streamRate)
	return w, w.Registry.Push("org/app:1.0", largeLayer)
}

func layerDownloads(w *world.World, img *world.Image) world.Downloads {
	return w.Registry.Downloads(fixture.LargestBlob(img.Layout))
}

// awaitCopies waits until the registry has sent this fraction of img.
func awaitCopies(t *sim.T, w *world.World, img *world.Image, copies float64) {
	t.Helper()
	testnet.Await(t, "the download to advance", func() bool { return w.Registry.Copies(img) >= copies })
}

func TestDownloadOverSeveralConnections(t *testing.T) {
	for _, protocol := range []string{"HTTP1", "HTTP2"} {
		t.Run(protocol, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w, app := throttledWorld(t)
				if protocol == "HTTP2" {
					w.Registry.OfferHTTP2()
				}
				w.Site(1).Pull(app.Name).WantImage(app).WantWithin(oneStream / 4)
				w.Registry.WantCopies(app, 1.05)
			})
		})
	}
}

func TestDownloadOfSmallLayerTakesOneRequest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", 8<<20)
		w.Registry.Throttle(streamRate)
		w.Site(1).Pull(app.Name).WantImage(app)
		if got := layerDownloads(w, app); got.Served != 1 {
			t.Errorf("downloads: %+v, want 1 served", got)
		}
	})
}

// More connections do not help on a full link, so the node stops adding them.
func TestDownloadOverSharedLink(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", largeLayer)
		w.Registry.LimitLink(4 * streamRate)
		w.Site(1).Pull(app.Name).WantImage(app).WantWithin(oneStream / 4 * 11 / 10)
		w.Registry.WantCopies(app, 1.05)
		if got := layerDownloads(w, app); got.MostAtOnce > 4 {
			t.Errorf("downloads: %+v, want at most 4 at once", got)
		}
	})
}

func TestDownloadFollowsRedirectOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.UseStorage(time.Hour)
		w.Site(1).Pull(app.Name).WantImage(app).WantWithin(oneStream / 4)
		if got := layerDownloads(w, app); got.Redirected > 1 {
			t.Errorf("downloads: %+v, want at most 1 redirected", got)
		}
	})
}

// The connections break after the address has expired, so the node needs a new one. All connections share it.
func TestDownloadRenewsExpiredAddress(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const lifetime = 2 * time.Second
		w, app := throttledWorld(t)
		w.Registry.UseStorage(lifetime)
		p := w.Site(1)[0].StartPull(app.Name)
		time.Sleep(lifetime + time.Second)
		w.Registry.Host.Reset()
		p.WantImage(app).WantWithin(oneStream / 3)
		if got, most := layerDownloads(w, app), int(p.Took/lifetime)+2; got.Redirected == 0 || got.Redirected > most {
			t.Errorf("downloads: %+v, want 1 to %d redirected", got, most)
		}
	})
}

// The node keeps the connections that the registry allows, and rarely asks for more.
func TestDownloadBacksOffOn429(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.LimitDownloads(3)
		w.Site(1).Pull(app.Name).WantImage(app).WantWithin(oneStream * 6 / 10)
		w.Registry.WantCopies(app, 1.15) // after a refusal, the first response reads past stored bytes to stay open
		if got := layerDownloads(w, app); got.Refused == 0 || got.Refused > 16 {
			t.Errorf("downloads: %+v, want 1 to 16 refused", got)
		}
	})
}

func TestDownloadObeysPerHost(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		site := w.Site(1, func(cfg *node.Config) { cfg.Upstream.PerHost = 3 })
		site.Pull(app.Name).WantImage(app).WantWithin(oneStream * 6 / 10)
		if got := layerDownloads(w, app); got.MostAtOnce > 3 {
			t.Errorf("downloads: %+v, want at most 3 at once", got)
		}
	})
}

// A registry without ranges gets one stream. The access check and one try of a range also count as served.
func TestDownloadWithoutRanges(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.IgnoreRanges()
		w.Site(1).Pull(app.Name).WantImage(app).WantWithin(oneStream * 105 / 100)
		w.Registry.WantCopies(app, 1.05)
		if got := layerDownloads(w, app); got.Served > 3 {
			t.Errorf("downloads: %+v, want at most 3 served", got)
		}
	})
}

// A killed node keeps its finished ranges, also those that follow a gap.
func TestDownloadResumesAfterKill(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.Throttle(streamRate / 4)
		m := w.Site(1)[0]
		p := m.Containerd().InRanges(4).StartPull(app.Name)
		testnet.Await(t, "60% of the layer", func() bool { return w.Registry.Host.BytesSent() > largeLayer*6/10 })
		// The registry pauses, so that few bytes are in flight.
		thaw := w.Registry.Host.Freeze()
		time.Sleep(2 * time.Second)
		m.Kill()
		p.HangUp()
		thaw()
		m.Start()
		m.Pull(app.Name).WantImage(app)
		// Unlike Copies, this leaves out what was lost in the registry's send buffers.
		if sent := w.Registry.Host.BytesSent(); sent > largeLayer*115/100 {
			t.Errorf("the registry sent %d bytes for a layer of %d", sent, largeLayer)
		}
	})
}

// Neither a signed address nor saved ranges serve a client without the login.
func TestDownloadKeepsRangesPrivate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.MakePrivate(app.Name, "alice")
		w.Registry.UseStorage(time.Hour)
		public := w.Registry.Push("org/public:1.0", 1000)
		m := w.Site(1, world.ClientLogins)[0]
		wantRefusals := func() {
			for _, name := range []string{app.Name, public.Name} {
				m.Containerd().InRanges(4).PullBlob(name, fixture.LargestBlob(app.Layout)).WantNothing()
			}
		}
		p := m.Containerd().As("alice").StartPull(app.Name)
		awaitCopies(t, w, app, 0.3)
		wantRefusals()
		m.Kill()
		p.HangUp()
		m.Start()
		wantRefusals()
		m.Containerd().As("alice").Pull(app.Name).WantImage(app)
		wantRefusals()
	})
}
