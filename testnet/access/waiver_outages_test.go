//go:build long

package access

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestWaiverArrivesAtFirstAttempt(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins, openInOutage)
		var images []*world.Image
		for _, name := range []string{"team/a:1", "team/b:1", "team/c:1"} {
			images = append(images, w.Registry.PushPrivate(name, "alice"))
		}
		closed := w.Registry.PushPrivate("pay/api:1", "alice")
		try := func(m *world.Member, begin func() (undo func())) {
			t.Helper()
			time.Sleep(2 * time.Minute)
			for _, img := range append(images, closed) {
				site[0].Containerd().As("alice").Pull(img.Name).WantImage(img)
			}
			defer begin()()
			other := m.Containerd().WithFallback().StartPull(closed.Name)
			time.Sleep(20 * time.Second) // the node now sends clients of this host away sooner
			if other.HangUp(); other.Got(closed) {
				t.Error("another repository has opened")
			}
			m.Containerd().WithFallback().As("alice").Pull(images[0].ByDigest()).WantImage(images[0])
			for _, img := range images {
				m.Containerd().WithFallback().As("alice").Pull(img.Name).WantImage(img)
			}
		}
		try(site[0], w.Registry.Silence)
		try(site[1], w.Registry.Silence)
		try(site[0], func() func() {
			return w.Registry.Refuse("all valid pulls", http.StatusServiceUnavailable, func(req *http.Request) bool {
				return strings.HasPrefix(req.URL.Path, "/v2/") && w.Registry.UserOf(req) == "alice"
			})
		})
		try(site[0], func() func() {
			return w.Registry.Intercept("has no route", func(w http.ResponseWriter, req *http.Request) bool {
				http.NotFound(w, req)
				return true
			})
		})
	})
}
