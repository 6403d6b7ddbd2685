package access

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func openInOutage(cfg *node.Config) { cfg.OpenInOutage = []string{world.RegistryName + "/team/*"} }

func wantForecast(t *sim.T, m *world.Member, name string, fails bool) {
	t.Helper()
	f, err := m.API().Forecast(t.Context(), api.ForecastRequest{Images: []string{name}})
	if got := len(f.AtRisk) > 0 && f.AtRisk[0].Fails; err != nil || got != fails {
		t.Errorf("the forecast for %s is %+v, %v", name, f, err)
	}
}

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

func TestWaiverKeepsRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins, openInOutage)
		pod := site[0].Containerd().As("alice")
		push := func(tag string) *world.Image {
			img := w.Registry.PushPrivate("team/app:"+tag, "alice")
			pod.Pull(img.Name).WantImage(img)
			return img
		}
		good, forbidden, deleted := push("good"), push("forbidden"), push("deleted")
		w.Registry.DeleteTag(deleted.Name)
		w.Registry.Refuse("an image", http.StatusForbidden, func(req *http.Request) bool {
			return strings.HasSuffix(req.URL.Path, "/forbidden") && w.Registry.UserOf(req) == "alice"
		})
		pod.Pull(forbidden.Name).WantNothing()
		pod.Pull(deleted.Name).WantNothing()
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		for _, img := range []*world.Image{good, forbidden, deleted} {
			wantForecast(t, site[0], img.Name, img != good)
		}

		w.Registry.Fail(http.StatusBadGateway)
		for _, m := range site {
			m.Pull(good.Name).WantImage(good)
			m.Pull(deleted.Name).WantNothing()
			m.Pull(forbidden.Name).WantNothing()
			m.Containerd().WantNoPartOf(forbidden, forbidden.Name)
		}
	})
}

func TestOpenedRepositoryKeepsEarlierImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins)
		earlier := w.Registry.PushPrivate("team/app:1", "alice")
		site[0].Containerd().As("alice").Pull(earlier.Name).WantImage(earlier)
		w.Registry.MakePublic(earlier.Name)
		later := w.Registry.Push("team/app:2", 1000)
		site[0].Pull(later.Name).WantImage(later)
		w.Registry.Fail(http.StatusBadGateway)
		site[0].Restart()
		site.AwaitMembers()
		for _, m := range site {
			m.Pull(later.Name).WantImage(later)
			if p := m.Pull(earlier.Name).WantNothing(); strings.Contains(p.String(), earlier.Root.Digest.Encoded()) {
				t.Errorf("the error names the image: %s", p)
			}
			m.Containerd().WantNoPartOf(earlier, earlier.Name)
		}
	})
}
