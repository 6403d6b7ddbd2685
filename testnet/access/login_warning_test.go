package access

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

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
	for name, status := range map[string]int{"team/old:2": 401, "team/new:1": 401, "team/old:3": 403, "team/new:2": 403} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m := w.Site(1, world.Login("bob"))[0]
				old, next := w.Registry.PushPrivate("team/old:1", "bob"), w.Registry.PushPrivate(name, "bob")
				hidePrivateImages(w)
				m.Pull(old.Name).WantImage(old)
				refuseLogin(w, status, "team/typo")
				m.Pull(world.RegistryName + "/team/typo:1").WantNothing()
				m.Pull(world.RegistryName + "/team/old:typo").WantNothing()
				wantLoginWarning(t, m, "mistyped names", false)

				undo := refuseLogin(w, status, "team/")
				time.Sleep(10 * time.Minute) // the token expires
				m.Pull(next.Name).WantNothing()
				wantLoginWarning(t, m, "a rejection", true)
				public := w.Registry.Push("org/public:1", 100)
				m.Pull(public.Name).WantImage(public)
				wantLoginWarning(t, m, "a public pull", true)

				undo()
				time.Sleep(10 * time.Minute) // the anonymous token expires
				m.Pull(next.Name).WantImage(next)
				wantLoginWarning(t, m, "an accepted login", false)
			})
		})
	}
}

func TestLoginCheckKeepsValidToken(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := w.Site(1, world.Login("bob"))[0], w.Registry.PushPrivate("team/app:1", "bob")
		hidePrivateImages(w)
		m.Pull(app.Name).WantImage(app)
		refuseLogin(w, http.StatusUnauthorized, "team/")
		m.Pull(w.Registry.PushPrivate("team/new:1", "bob").Name).WantNothing()
		wantLoginWarning(t, m, "a rejection", true)
		m.Pull(app.Name).WantImage(app)
	})
}

func TestLoginWarningByDigest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("bob"))[0]
		old, next := w.Registry.PushPrivate("team/old:1", "bob"), w.Registry.PushPrivate("team/new:1", "bob")
		m.Pull(old.ByDigest()).WantImage(old)
		undo := refuseLogin(w, http.StatusUnauthorized, "team/")
		m.Pull(next.ByDigest()).WantNothing()
		wantLoginWarning(t, m, "a rejection", true)
		undo()
		m.Pull(next.ByDigest()).WantImage(next)
		wantLoginWarning(t, m, "an accepted login", false)
	})
}

func TestLoginWarningIgnoresSingleRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("bob"))[0]
		first, second := w.Registry.PushPrivate("team/app:1", "bob"), w.Registry.PushPrivate("team/app:2", "bob")
		m.Pull(first.Name).WantImage(first)
		m.Pull(second.Name).WantImage(second)
		w.Registry.Refuse("a quarantined image", http.StatusForbidden, func(r *http.Request) bool {
			return path.Base(r.URL.Path) == "2" || strings.HasSuffix(second.ByDigest(), "@"+path.Base(r.URL.Path))
		})
		m.Pull(second.Name).WantNothing()
		wantLoginWarning(t, m, "a quarantine", false)

		kept, lost := w.Registry.PushPrivate("team/kept:1", "bob"), w.Registry.PushPrivate("team/lost:1", "bob")
		m.Pull(kept.Name).WantImage(kept)
		m.Pull(lost.Name).WantImage(lost)
		w.Registry.MakePrivate(lost.Name, "alice")
		m.Pull(lost.Name).WantNothing()
		wantLoginWarning(t, m, "the loss of one repository", false)
	})
}

func TestLoginWarningJustAfterCheck(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := w.Site(1, world.Login("bob"))[0], w.Registry.PushPrivate("team/app:1", "bob")
		m.Pull(app.Name).WantImage(app)
		m.Pull(w.Registry.PushPrivate("team/other:1", "alice").Name).WantNothing()
		time.Sleep(time.Second)
		refuseLogin(w, http.StatusUnauthorized, "team/")
		m.Pull(w.Registry.PushPrivate("team/new:1", "bob").Name).WantNothing()
		wantLoginWarning(t, m, "a rejection", true)
	})
}

func TestLoginWarningEndsWithLogout(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		var isLoggedOut atomic.Bool
		m := w.Site(1, world.Login("bob"), func(cfg *node.Config) {
			saved := cfg.Upstream.Credentials
			cfg.Upstream.Credentials = func(host string) (string, string) {
				if isLoggedOut.Load() {
					return "", ""
				}
				return saved(host)
			}
		})[0]
		app, public := w.Registry.PushPrivate("team/app:1", "bob"), w.Registry.Push("org/public:1", 100)
		m.Pull(app.Name).WantImage(app)
		other := w.Registry.PushPrivate("team/other:1", "alice")
		for range 2 {
			m.Pull(other.Name).WantNothing()
			time.Sleep(time.Second)
		}
		isLoggedOut.Store(true)
		wantLoginWarning(t, m, "a logout before a delayed check", false)

		isLoggedOut.Store(false)
		w.Registry.MakePrivate(app.Name, "alice")
		m.Pull(app.Name).WantNothing()
		wantLoginWarning(t, m, "a rejection", true)
		isLoggedOut.Store(true)
		m.Pull(public.Name).WantImage(public)
		wantLoginWarning(t, m, "a logout", false)
	})
}

func hidePrivateImages(w *world.World) {
	w.Registry.Refuse("anonymous tokens", http.StatusNotFound, func(r *http.Request) bool {
		return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ") && w.Registry.UserOf(r) == ""
	})
}

// refuseLogin makes the token server reject passwords for the repositories that match repo.
func refuseLogin(w *world.World, status int, repo string) (undo func()) {
	return w.Registry.Refuse("logins for "+repo, status, func(r *http.Request) bool {
		return r.Header.Get("Authorization") != "" && strings.Contains(r.FormValue("scope"), repo)
	})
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
