package cache

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// However the registry fails, a node serves a tag that it knows, and its neighbours get the image by digest.
func TestSiteNeighboursInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(4, world.NoSecret), w.Registry.Push("org/app:1", 1<<20, 5000)
		site[0].Pull(app.Name).WantImage(app)
		for i, outage := range []func() (undo func()){
			func() func() { return w.Registry.Fail(http.StatusTooManyRequests) },
			func() func() { return w.Registry.Fail(http.StatusServiceUnavailable) },
			w.Registry.Silence,
		} {
			undo := outage()
			site[0].Skopeo().Pull(app.Name).WantImage(app).WantWithin(5 * time.Second)
			// A neighbour's word counts only once the registry has had five seconds to answer.
			site[i+1].Skopeo().Pull(app.ByDigest()).WantImage(app).WantWithin(6 * time.Second)
			undo()
		}
	})
}
