//go:build long

package access

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestWaiverInOutage(t *testing.T) {
	t.Parallel()
	for name, outage := range map[string]func(*world.Registry) func(){
		"503":    func(r *world.Registry) func() { return r.Fail(http.StatusServiceUnavailable) },
		"silent": (*world.Registry).Silence,
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(3, world.ClientLogins, openInOutage)
				site.Add(world.ClientLogins) // the holder's setting decides
				site.Add()
				app, other := w.Registry.PushPrivate("team/app:1", "alice"), w.Registry.PushPrivate("hr/pay:1", "alice")
				for _, img := range []*world.Image{app, other} {
					site[0].Containerd().As("alice").Pull(img.Name).WantImage(img)
					site[1].Pull(img.Name).WantNothing()
					site[1].Pull(img.ByDigest()).WantNothing()
					wantForecast(t, site[1], img.Name, img == other)
				}
				site[0].Restart()
				site.AwaitMembers()

				end := outage(w.Registry)
				site[2].Pull(app.ByDigest()).WantImage(app).WantWithin(30 * time.Second)
				site[4].Skopeo().Pull(app.Name).WantImage(app).WantWithin(30 * time.Second)
				for range 2 {
					site.Pull(app.Name).WantImage(app).WantWithin(30 * time.Second)
					for _, p := range slices.Concat(site.Pull(other.Name), site.Pull(other.ByDigest())) {
						if p.Received() > 0 || strings.Contains(fmt.Sprint(p.Digest), other.Root.Digest.Encoded()) {
							t.Errorf("outside the pattern: %s", p)
						}
					}
					time.Sleep(2 * time.Minute)
				}
				site.Pull(app.ByDigest()).WantImage(app)
				end()
				time.Sleep(time.Second)
				for _, m := range site {
					m.Containerd().WantNoPartOf(app, app.Name)
					m.Pull(app.Name).WantNothing()
				}
			})
		})
	}
}

func TestThreatPretendedOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Login("alice"), world.Serve, world.Guests(w.Registry), openInOutage)
		holder, member, neighbour := site[0], site.Add(openInOutage), site.Add(world.NoSecret, openInOutage)
		users := site.Add(openInOutage, func(cfg *node.Config) { cfg.LoginsFor = "none" })
		app, closed := w.Registry.PushPrivate("team/app:1", "alice"), w.Registry.PushPrivate("team/closed:1", "alice")
		holder.Pull(app.Name).WantImage(app)
		site.Add(world.Login("alice")).Pull(closed.Name).WantImage(closed)
		wantForecast(t, holder, app.Name, true)

		for _, status := range []int{http.StatusTooManyRequests, http.StatusUnauthorized} {
			end := w.Registry.Fail(status)
			member.Pull(app.Name).WantNothing()
			member.Containerd().WantNoPartOf(app, app.Name)
			end()
			time.Sleep(10 * time.Minute)
		}
		end := w.Registry.Refuse("one member", http.StatusServiceUnavailable, func(req *http.Request) bool {
			return strings.HasPrefix(req.RemoteAddr, member.Host.IP().String()+":")
		})
		member.Pull(app.Name).WantNothing()
		member.Containerd().WantNoPartOf(app, app.Name)
		end()

		w.Registry.Fail(http.StatusServiceUnavailable)
		member.Pull(app.Name).WantImage(app)
		member.Containerd().WantNoPartOf(closed, closed.Name, app.Name)
		served := w.Machine().Skopeo().Through(holder)
		for _, c := range []world.Client{neighbour.Containerd(), users.Containerd(), holder.Guest(), served} {
			c.Pull(app.Name).WantNothing()
			c.WantNoPartOf(app, app.Name)
		}
	})
}
