package access

// Rightful pulls work, with registries that behave like the real ones.

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestAccessToPublicBaseOfPrivateImage(t *testing.T) {
	t.Parallel()
	for _, first := range []string{"private", "public"} {
		t.Run(first+"_first", func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				hub := w.AddRegistry("hub.example.com", "203.0.113.2")
				site := w.Site(2, world.Serve, world.ClientLogins)
				public := hub.PushImage("org/base:1", testnet.Image{Seed: 1, Layers: []int64{1 << 20}})
				private := w.Registry.PushImage("pay/api:1", testnet.Image{Seed: 1, Layers: []int64{1 << 20, 1000}})
				w.Registry.MakePrivate(private.Name, "ann")
				if first == "public" {
					site[0].Pull(public.Name).WantImage(public)
				}
				for range 3 {
					site[0].Containerd().As("ann").Pull(private.Name).WantImage(private)
					site[0].Pull(public.Name).WantImage(public)
				}
				hub.WantCopies(public, 1.1)
				hub.Fail(http.StatusServiceUnavailable)
				w.Machine().Skopeo().Through(site[0]).Pull(public.Name).WantImage(public)
				site.Pull(public.Name).WantImage(public)
			})
		})
	}
}

func TestAccessToTagAskedForTooEarly(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		served := w.Machine().Skopeo().Through(w.Site(1, world.Serve)[0])
		served.Pull(world.RegistryName + "/org/app:1").WantStatus(http.StatusNotFound)
		app := w.Registry.Push("org/app:1", 1000)
		served.Pull(app.Name).WantImage(app)
	})
}

// A pod without a login cannot answer the challenge. It still gets the cached tag.
func TestAccessToCachedTagAtAnonymousLimit(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		site := w.Site(2, world.ClientLogins)
		app := w.Registry.Push("library/postgres:17", 300_000)
		site[0].Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		w.Registry.Refuse("all pulls", http.StatusTooManyRequests, func(req *http.Request) bool {
			return strings.Contains(req.URL.Path, "/manifests/") && req.Header.Get("Authorization") != ""
		})
		for _, m := range site {
			m.Pull(app.Name).WantImage(app).WantWarning()
		}
	})
}

func TestAccessAfterTokenServerRefusesOneRepository(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("ann"))[0]
		w.Registry.Refuse("tokens for shop/web", http.StatusUnauthorized, func(req *http.Request) bool {
			return req.URL.Path == "/token" && strings.Contains(req.FormValue("scope"), "shop/web")
		})
		for _, name := range []string{"pay/api:1", "pay/db:1"} {
			m.Pull(w.Registry.PushPrivate("shop/web:1", "bob").Name).WantNothing()
			own := w.Registry.PushPrivate(name, "ann")
			m.Pull(own.Name).WantImage(own)
		}
	})
}

// Harbor answers a refused token with a Basic challenge. The world's clients answer only Bearer, so their pull fails
// where containerd would send its password to the node.
func TestAccessAfterBasicChallenge(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		pod := w.Site(1, world.ClientLogins)[0].Containerd()
		app := w.Registry.PushPrivate("pay/api:1", "ann")
		w.Registry.Intercept("asks eve for her password", func(res http.ResponseWriter, req *http.Request) bool {
			if w.Registry.UserOf(req) != "eve" {
				return false
			}
			res.Header().Set("WWW-Authenticate", `Basic realm="harbor"`)
			res.WriteHeader(http.StatusUnauthorized)
			return true
		})
		for range 2 {
			if p := pod.As("eve").Pull(app.Name).WantNothing(); strings.HasPrefix(p.Challenge(), "Basic") {
				t.Errorf("the node relays %q", p.Challenge())
			}
			pod.As("ann").Pull(app.Name).WantImage(app)
		}
	})
}

// Artifactory hides private images behind 404. That answer to a served machine must not delete the node's cached tag.
func TestAccessAfterOthersWereRefused(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Serve, world.Login("ann"))[0]
		app := w.Registry.PushPrivate("pay/api:1", "ann")
		m.Pull(app.Name).WantImage(app)
		end := w.Registry.Refuse("anonymous clients", http.StatusNotFound, func(req *http.Request) bool {
			return strings.Contains(req.URL.Path, "/pay/") && w.Registry.UserOf(req) == ""
		})
		w.Machine().Skopeo().Through(m).WantNoPartOf(app)
		end()
		w.Registry.Fail(http.StatusServiceUnavailable)
		m.Pull(app.Name).WantImage(app).WantWarning()
	})
}

// A registry shows a manifest to everybody, but fails anonymous requests for its layers with an unusual status.
func TestAccessWhenAnonymousLayersFail(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		m := w.Site(1, world.Login("ann"))[0]
		for _, status := range []int{400, 403, 412, 500} {
			app := w.Registry.Push(fmt.Sprintf("org/app%d:1", status), 1000)
			end := w.Registry.Refuse("anonymous downloads", status, func(req *http.Request) bool {
				hasToken := req.Header.Get("Authorization") != ""
				return strings.Contains(req.URL.Path, "/blobs/") && hasToken && w.Registry.UserOf(req) == ""
			})
			m.Pull(app.Name).WantImage(app)
			end()
		}
	})
}
