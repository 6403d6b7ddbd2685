package cache

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestProblemsFollowPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(2)[0]
		want := func(state string) {
			t.Helper()
			onPage := overviewOf(t, m, "").Problems
			status, err := m.API().Status(t.Context())
			var got string
			for _, p := range status.Problems {
				got += p.Check + " " + p.State
			}
			if err != nil || got != state || len(onPage) != len(status.Problems) {
				t.Errorf("the status has %+v (%v), and the page %+v; want %q", status.Problems, err, onPage, state)
			}
		}
		images := 0
		newImage := func() *world.Image {
			images++
			return w.Registry.Push(fmt.Sprintf("org/app%d:1", images), 1e5)
		}
		isBlob := func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/blobs/") }

		cached := newImage()
		m.Pull(cached.Name).WantImage(cached)
		m.Pull(cached.Name + "typo").WantNothing()
		m.Pull("typo.example/org/app:1").WantNothing()
		m.Pull(w.Registry.PushPrivate("org/payroll:1", "alice").Name).WantNothing()
		want("")

		repair := w.Registry.Refuse("blobs", http.StatusBadGateway, isBlob)
		m.Pull(newImage().Name)
		want("pulls warn")
		time.Sleep(20 * time.Minute)
		want("")
		for range 3 {
			m.Pull(newImage().Name)
		}
		m.Pull(cached.Name).WantImage(cached)
		want("pulls fail")

		repair()
		img := newImage()
		m.Pull(img.Name).WantImage(img)
		want("")
	})
}
