package access

import (
	"fmt"
	"net/http"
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
		good, forbidden := push("good"), push("forbidden")
		for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusGone} {
			undo := w.Registry.Refuse("a login", status, func(req *http.Request) bool {
				return strings.HasSuffix(req.URL.Path, "/good") && w.Registry.UserOf(req) == "alice"
			})
			pod.Pull(good.Name).WantNothing()
			undo()
		}
		w.Registry.Refuse("an image", http.StatusPreconditionFailed, func(req *http.Request) bool {
			return strings.HasSuffix(req.URL.Path, "/forbidden") && w.Registry.UserOf(req) == "alice"
		})
		pod.Pull(forbidden.Name).WantNothing()
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		for _, img := range []*world.Image{good, forbidden} {
			wantForecast(t, site[0], img.Name, img != good)
		}

		w.Registry.Fail(http.StatusBadGateway)
		for _, m := range site {
			m.Pull(good.Name).WantImage(good)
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

func TestUnverifiedTagStaysAmongInsecureMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, func(cfg *node.Config) { cfg.Upstream.Insecure = []string{world.RegistryName} })
		careful := site.Add()
		site.AwaitMembers()
		app := w.Registry.Push("org/app:1", 1000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusBadGateway)
		site[1].Pull(app.Name).WantImage(app)
		site[0].Config.Upstream.Insecure = nil
		site[0].Restart()
		site.AwaitMembers()
		careful.Pull(app.Name).WantNothing()
		careful.Pull(app.ByDigest()).WantImage(app)
	})
}

func TestPinOutlivesDeletionAfterPodLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.ClientLogins)[0]
		app := w.Registry.PushPrivate("team/app:1", "alice", "bob")
		m.Containerd().As("alice").Pull(app.Name).WantImage(app)
		world.Login("bob")(&m.Config)
		m.Restart()
		if _, err := m.API().Pin(t.Context(), api.PinRequest{Target: app.Name}, nil); err != nil {
			t.Fatal(err)
		}
		w.Registry.Refuse("the deleted image", http.StatusNotFound, func(req *http.Request) bool {
			return strings.HasPrefix(req.URL.Path, "/v2/team/") && w.Registry.UserOf(req) != ""
		})
		time.Sleep(time.Minute)
		m.Pull(app.Name).WantImage(app)
	})
}

func TestRejectedLoginIsReported(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("bob"))[0]
		w.Registry.PushPrivate("team/other:1", "alice")
		app := w.Registry.PushPrivate("team/app:1", "bob")
		for _, user := range []string{"bob", "alice", "bob"} {
			w.Registry.MakePrivate(app.Name, user)
			m.Restart()
			m.Pull(app.Name).Wait()
			m.Pull(world.RegistryName + "/team/other:1").WantNothing()
			s, err := m.API().Status(t.Context())
			if err != nil || strings.Contains(fmt.Sprint(s.Problems), "the node's login") != (user != "bob") {
				t.Errorf("with access for %s: %v, %v", user, s.Problems, err)
			}
		}
	})
}

// The pull that meets the rejection may be the first of its repository.
func TestRejectedLoginShowsInNewRepository(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("bob"))[0]
		old, fresh := w.Registry.PushPrivate("team/old:1", "bob"), w.Registry.PushPrivate("team/new:1", "bob")
		m.Pull(old.Name).WantImage(old)
		for _, user := range []string{"alice", "bob"} {
			w.Registry.MakePrivate(old.Name, user)
			w.Registry.MakePrivate(fresh.Name, user)
			m.Pull(fresh.Name).Wait()
			time.Sleep(time.Minute)
			s, err := m.API().Status(t.Context())
			if err != nil || strings.Contains(fmt.Sprint(s.Problems), "the node's login") != (user != "bob") {
				t.Errorf("with access for %s: %v, %v", user, s.Problems, err)
			}
		}
	})
}

// A token outlives the login that obtained it. Some token servers also answer 401 to a login that lacks one repository.
func TestRejectedLoginWithValidToken(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("bob"))[0]
		old, fresh := w.Registry.PushPrivate("team/old:1", "bob"), w.Registry.PushPrivate("team/new:1", "bob")
		refuseTokens := func(repo string) (undo func()) {
			return w.Registry.Refuse("tokens for "+repo, http.StatusUnauthorized, func(r *http.Request) bool {
				return strings.Contains(r.FormValue("scope"), repo)
			})
		}
		m.Pull(old.Name).WantImage(old)
		refuseTokens("team/typo")
		m.Pull(world.RegistryName + "/team/typo:1").WantNothing()
		wantLoginWarning(t, m, "a mistyped name", false)

		undo := refuseTokens("team/")
		m.Pull(fresh.Name).WantNothing()
		wantLoginWarning(t, m, "a rejection", true)
		second := w.Registry.PushPrivate("team/old:2", "bob")
		m.Pull(second.Name).WantImage(second)
		wantLoginWarning(t, m, "a pull with the old token", true)

		undo()
		m.Pull(fresh.Name).WantImage(fresh)
		wantLoginWarning(t, m, "an accepted login", false)
	})
}

// After a rejection the node asks anonymously, and some registries then hide their private images behind 404.
func TestRejectedLoginBehindNotFound(t *testing.T) {
	for _, name := range []string{"team/old:2", "team/new:1"} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m := w.Site(1, world.Login("bob"))[0]
				old, next := w.Registry.PushPrivate("team/old:1", "bob"), w.Registry.PushPrivate(name, "bob")
				w.Registry.Refuse("anonymous tokens", http.StatusNotFound, func(r *http.Request) bool {
					return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ") && w.Registry.UserOf(r) == ""
				})
				refuseLogin := func(repo string) (undo func()) {
					return w.Registry.Refuse("logins for "+repo, http.StatusUnauthorized, func(r *http.Request) bool {
						return r.Header.Get("Authorization") != "" && strings.Contains(r.FormValue("scope"), repo)
					})
				}
				m.Pull(old.Name).WantImage(old)
				refuseLogin("team/typo")
				m.Pull(world.RegistryName + "/team/typo:1").WantNothing()
				m.Pull(world.RegistryName + "/team/old:typo").WantNothing()
				wantLoginWarning(t, m, "mistyped names", false)

				undo := refuseLogin("team/")
				time.Sleep(10 * time.Minute) // the token expires
				m.Pull(next.Name).WantNothing()
				wantLoginWarning(t, m, "a rejection", true)
				public := w.Registry.Push("org/public:1", 100)
				m.Pull(public.Name).WantImage(public)
				wantLoginWarning(t, m, "a public pull", true)

				undo()
				time.Sleep(2 * time.Minute) // the lockout ends
				m.Pull(next.Name).WantImage(next)
				wantLoginWarning(t, m, "an accepted login", false)
			})
		})
	}
}

// wantLoginWarning checks m's status once the next check of its login is allowed.
func wantLoginWarning(t *sim.T, m *world.Member, after string, want bool) {
	t.Helper()
	time.Sleep(11 * time.Second)
	s, err := m.API().Status(t.Context())
	if err != nil || strings.Contains(fmt.Sprint(s.Problems), "the node's login") != want {
		t.Errorf("after %s: %v, %v", after, s.Problems, err)
	}
}
