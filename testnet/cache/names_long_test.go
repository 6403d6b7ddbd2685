//go:build long

package cache

import (
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// ctr reads the manifests and configs of all platforms. An old pin still gets copies, and they have these too.
func TestMetadataOfPinsAndCopies(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(9 * 24 * time.Hour)
		w := world.New(t)
		site, app := w.Site(1, twoCopies), w.Registry.PushImage("org/app:1", twoPlatforms())
		site[0].Containerd().On(runtime.GOARCH).Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		afterPull := w.Registry.Requests(".sig")
		pinImage(t, site[0], app)
		if afterPin := w.Registry.Requests(".sig"); afterPull != 0 || afterPin == 0 {
			t.Errorf("%d requests for signatures after the pull, and %d after the pin", afterPull, afterPin)
		}
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Pull(app.Name + "-bypassed")
		site[0].Stop()
		time.Sleep(8 * 24 * time.Hour)
		site[0].Start()
		other := site.Add(twoCopies)
		time.Sleep(copyRounds)
		wantForecast(t, other, map[string]string{app.Name: "safe"})
		site[0].Stop()
		layers := slices.DeleteFunc(blobsOf(app), func(d digest.Digest) bool { return app.Blobs[d] < 50_000 })
		other.Containerd().On("s390x").Having(layers...).Pull(app.Name).WantImage(app)
	})
}

func TestUpToDatePullsOnFullCache(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(9 * 24 * time.Hour)
		w := world.New(t)
		m := w.Site(1, world.Quota(3e6))[0]
		a, b, c := w.Registry.Push("org/a:1", 2e6), w.Registry.Push("org/b:1", 2e6), w.Registry.Push("org/c:1", 2e6)
		check := func(img *world.Image, wantCompleted bool) {
			t.Helper()
			m.Containerd().Resolve(img.Name)
			time.Sleep(2 * time.Minute)
			if m.Has(img) != wantCompleted {
				t.Errorf("%s is complete: %v", img.Name, !wantCompleted)
			}
		}
		check(a, true)
		check(b, false) // it would displace a
		m.Pull(c.Name).WantImage(c)
		m.Stop()
		time.Sleep(8 * 24 * time.Hour)
		m.Start()
		check(a, false) // it was evicted
		check(b, true)
	})
}
