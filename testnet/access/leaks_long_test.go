//go:build long

package access

// Private images stay private while logins, repositories and downloads change. TestAccessTable has the steady state.

import (
	"bytes"
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Requests wait at a slow registry that only lists a layer. Meanwhile the layer arrives for somebody else.
func TestAccessOfWaitingRequests(t *testing.T) {
	t.Parallel()
	for name, arrive := range map[string]func(*world.Member, *world.Image){
		"ann":  func(m *world.Member, img *world.Image) { m.Pull(img.Name).WantImage(img) },
		"bob":  func(m *world.Member, img *world.Image) { m.Containerd().As("bob").Pull(img.Name).WantImage(img) },
		"push": func(m *world.Member, img *world.Image) { m.Push("app:1", img) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				slow := w.AddRegistry("slow.example.com", "203.0.113.2")
				m := w.Site(1, world.Serve, world.ClientLogins, world.Login("ann", w.Registry))[0]
				private := w.Registry.PushPrivate("pay/api:1", name)
				clients := []world.Client{m.Containerd(), m.Skopeo(), w.Machine().Skopeo().Through(m)}
				slow.Refuse("blobs, after a while", http.StatusNotFound, func(req *http.Request) bool {
					return strings.Contains(req.URL.Path, "/blobs/") && retry.Sleep(req.Context(), 12*time.Second)
				})
				var waiting world.Pulls
				for i, c := range clients {
					listing := slow.List(fmt.Sprint("org/list", i), private)[0]
					c.StartPull(listing)
					time.Sleep(500 * time.Millisecond)
					waiting = append(waiting, c.StartPullBlob(listing, fixture.LargestBlob(private.Layout)))
				}
				time.Sleep(500 * time.Millisecond)
				began := time.Now()
				arrive(m, private)
				if took := time.Since(began); took > 5*time.Second { // config and layer may each wait 2 s
					t.Errorf("the slow registry delayed the rightful transfer by %v", took)
				}
				for _, p := range waiting {
					wantNoByte(t, p)
				}
			})
		})
	}
}

// A registry claims to have every blob, sends zeros for it, and may list it with a wrong size.
func TestAccessThroughLyingRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		liar := w.AddRegistry("liar.example.com", "203.0.113.2")
		site := w.Site(1, world.Serve, world.ClientLogins, world.Login("ann"))
		member := site.Add(world.Login("eve"))
		private := w.Registry.PushPrivate("pay/api:1", "ann")
		site[0].Pull(private.Name).WantImage(private)
		liar.Intercept("has every blob", func(res http.ResponseWriter, req *http.Request) bool {
			d := digest.Digest(path.Base(req.URL.Path))
			size, ok := private.Blobs[d]
			if ok {
				res.Header().Set("Docker-Content-Digest", d.String())
				http.ServeContent(res, req, "", time.Time{}, bytes.NewReader(make([]byte, size)))
			}
			return ok
		})
		served := w.Machine().Skopeo().Through(site[0])
		liar.MakePrivate("eve/list", "eve")
		for _, listings := range [][]string{
			liar.List("org/list", private),
			liar.List("eve/list", private),
			liar.ListWithSize("org/empty", private, 0),
			liar.ListWithSize("org/short", private, 100),
			liar.ListWithSize("org/long", private, 2*world.TarSize),
		} {
			for _, c := range []world.Client{site[0].Containerd().As("eve"), member.Skopeo(), served} {
				c.WantNoPartOf(private, listings...)
			}
		}
		wantStaysPrivate(w, site, private, liar.Name+"/org/list:manifest")
	})
}
