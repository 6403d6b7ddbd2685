package cache

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// answerWith makes the registry answer the requests whose paths contain part.
func answerWith(w *world.World, part string, status int, body string) (undo func()) {
	return w.Registry.Intercept(fmt.Sprint("answers ", status), func(rw http.ResponseWriter, req *http.Request) bool {
		if !strings.Contains(req.URL.Path, part) {
			return false
		}
		rw.WriteHeader(status)
		fmt.Fprint(rw, body)
		return true
	})
}

func wantPullError(t *sim.T, p *world.Pull, text string) {
	t.Helper()
	if p.Err == nil || !strings.Contains(p.Err.Error(), text) {
		t.Errorf("%s; want an error with %q", p, text)
	}
}

func TestOutageWithErrorPages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		for i, c := range []struct {
			part   string
			status int
			body   string
		}{
			{"/manifests/", 403, "<html>blocked</html>"},
			{"/manifests/", 404, "<html>no backend</html>"},
			{"/", 401, "<html>log in to the network</html>"},
			{"/", 403, "RBAC: access denied"},
			{"/", 404, "404 page not found"},
			{"/", 404, ""},
		} {
			app := w.Registry.Push(fmt.Sprint("org/app:", i), 10_000)
			site[0].Pull(app.Name).WantImage(app)
			undo := answerWith(w, c.part, c.status, c.body)
			for _, m := range site {
				m.Skopeo().Pull(app.Name).WantImage(app).WantWarning()
			}
			undo()
		}
	})
}

func TestOutageThatRejectsTokens(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		site := w.Site(2, world.ClientLogins)
		var apps []*world.Image
		for _, name := range []string{"org/a:1", "org/b:1", "org/c:1", "org/closed:1"} {
			app := w.Registry.Push(name, 10_000)
			site[0].Pull(app.Name).WantImage(app)
			apps = append(apps, app)
		}
		closed := apps[3]
		w.Registry.MakePrivate(closed.Name)
		site[0].Skopeo().Pull(closed.Name).WantNothing()

		for _, app := range apps {
			w.Registry.MakePrivate(app.Name)
		}
		for _, m := range site {
			m.Skopeo().Pull(apps[0].Name).WantImage(apps[0]).WantWarning()
			m.Containerd().As("ann").Pull(apps[1].Name).WantImage(apps[1]).WantWarning()
			m.Skopeo().Pull(closed.Name).WantNothing()
		}
		w.Registry.MakePrivate(apps[2].Name, "ann")
		fix := w.Registry.Push(apps[2].Name, 10_000)
		site[0].Containerd().As("ann").Pull(fix.Name).WantImage(fix)

		site[1].Stop()
		site[0].Stop()
		t.SetTimeout(25 * time.Hour)
		time.Sleep(24 * time.Hour)
		site[0].Start()
		site[0].Skopeo().Pull(apps[0].Name).WantStatus(http.StatusForbidden)
	})
}

func TestOutageDoesNotUndoRefusal(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app, other := w.Registry.Push("org/app:1", 10_000), w.Registry.Push("org/app:2", 10_000)
		site.Pull(app.Name).WantImage(app)
		site.Pull(other.Name).WantImage(other)
		time.Sleep(time.Second)
		allow := answerWith(w, "/manifests/", 412, `{"errors":[{"message":"3 critical vulnerabilities"}]}`)
		wantPullError(t, site[0].Skopeo().Pull(app.Name), "3 critical")
		wantPullError(t, site[0].Skopeo().Pull(app.ByDigest()), "3 critical")
		allow()
		mend := w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Restart()
		site.AwaitMembers()
		wantPullError(t, site[0].Skopeo().Pull(app.ByDigest()), "3 critical")
		for _, m := range site {
			wantPullError(t, m.Skopeo().Pull(app.Name), "3 critical")
			m.Pull(other.Name).WantImage(other)
		}
		mend()
		site[0].Pull(app.ByDigest()).WantImage(app)
		site.Pull(app.Name).WantImage(app)
	})
}

func TestOutageAfterTagWasDeleted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(3)
		app := w.Registry.Push("org/app:1", 10_000)
		site[1:].Pull(app.Name).WantImage(app)
		if _, err := site[2].API().Pin(t.Context(), api.PinRequest{Target: app.Name}, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.Registry.DeleteTag(app.Name)
		site[0].Skopeo().Pull(app.Name).WantStatus(http.StatusNotFound)
		wantPinned := func() {
			if p := site[2].Skopeo().Pull(app.Name).WantImage(app); !strings.Contains(p.Warning, "pinned") {
				t.Errorf("the warning is %q", p.Warning)
			}
		}
		wantPinned()
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[1].Skopeo().Pull(app.Name).WantStatus(http.StatusNotFound)
		wantPinned()
	})
}

func TestOutageAfterFixWasEvicted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		old := w.Registry.Push("org/app:1", 10_000)
		site[1].Pull(old.Name).WantImage(old)
		fix := w.Registry.Push(old.Name, 10_000)
		site[0].Pull(fix.Name).WantImage(fix)
		time.Sleep(2 * time.Minute)
		req := api.CollectRequest{To: new(int64), Grace: new(time.Duration)}
		if _, err := site[0].API().Collect(t.Context(), req, nil); err != nil {
			t.Fatal(err)
		}
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Restart()
		wantPullError(t, site[0].Skopeo().Pull(fix.Name), fix.Root.Digest.String())
	})
}

func TestOutageWithPausedAndDistantMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		var apps []*world.Image
		for i := range 4 {
			apps = append(apps, w.Registry.Push(fmt.Sprint("org/app:", i), 10_000))
			site[0].Pull(apps[i].Name).WantImage(apps[i])
		}
		site[0].Host.SetLink(simnet.Link{Latency: 120 * time.Millisecond, Bandwidth: 1e8})
		mend := w.Registry.Fail(http.StatusServiceUnavailable)
		for i, name := range []string{apps[0].Name, apps[1].ByDigest()} {
			time.AfterFunc(3*time.Second, site[0].Freeze())
			site[1].Skopeo().Pull(name).WantImage(apps[i])
		}
		mend()
		mend = w.Registry.Silence()
		for _, app := range apps[2:] {
			site[1].Skopeo().Pull(app.Name).WantImage(app).WantWithin(10 * time.Second)
		}
		mend()
		site[1].Pull(apps[0].Name).WantImage(apps[0])
		for _, text := range []string{"a registry does not answer", "a registry answers again"} {
			if lines := site[1].Logged(text); len(lines) != 1 {
				t.Errorf("want %q once, got %q", text, lines)
			}
		}
	})
}

func TestOutageWithOtherPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		spec := testnet.Image{Layers: []int64{10_000}, Platforms: []string{"linux/" + runtime.GOARCH, "linux/s390x"}}
		app := w.Registry.PushImage("org/app:1", spec)
		site[0].Skopeo().On("s390x").Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		for _, m := range site {
			m.Skopeo().On("s390x").Pull(app.ByDigest()).WantImage(app)
			m.Skopeo().On("s390x").Pull(app.Name).WantImage(app)
		}
	})
}

func TestOutageListsCachedTags(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1)
		site.Add(world.Login("ann"))
		site.AwaitMembers()
		for i, m := range site {
			chart := w.Registry.Push(fmt.Sprint("charts/web:1.", i), 1000)
			m.Pull(chart.Name).WantImage(chart)
		}
		private := w.Registry.PushPrivate("charts/pay:1.0", "ann")
		site[1].Pull(private.Name).WantImage(private)
		list := func(repo string) []string {
			tags, _, _ := site[0].Node.Primary().Puller.ListTags(t.Context(), access.As(access.Local), w.Registry.Name+"/"+repo, nil)
			return tags
		}
		mend := w.Registry.Fail(http.StatusServiceUnavailable)
		got := fmt.Sprint(list("charts/web"), list("charts/pay"))
		mend()
		w.Registry.Silence()
		if got += fmt.Sprint(list("charts/web")); got != "[1.0 1.1] [][1.0 1.1]" {
			t.Errorf("got the lists %s", got)
		}
	})
}

func TestOutageWithoutSiteSecret(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		app := w.Registry.Push("org/app:1", 10_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		wantPullError(t, site[1].Skopeo().Pull(app.Name), "site secret")
		site[1].Pull(app.ByDigest()).WantImage(app)
	})
}

// A node with a login shares a public tag that a served machine had asked for too early.
func TestOutageAfterEarlyRequest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Login("ann"), world.Serve)[0]
		served := w.Machine().Skopeo().Through(m)
		name := w.Registry.Push("org/app:1", 1000).Name + ".1"
		served.Pull(name).WantStatus(http.StatusNotFound)
		app := w.Registry.Push(name, 10_000)
		m.Pull(name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		served.Pull(name).WantImage(app).WantWarning()
	})
}

// The registry is back, but a frozen member delays the new manifest.
func TestOutageEndsWithFrozenMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, func(cfg *node.Config) { cfg.Site.AnswerWithin = 4 * time.Second })
		old := w.Registry.Push("org/app:1", 1000)
		site[0].Pull(old.Name).WantImage(old)
		mend := w.Registry.Fail(http.StatusBadGateway)
		site[0].Pull(old.Name).WantWarning()
		time.Sleep(5 * time.Second) // the retries end
		mend()
		defer site[1].Freeze()()
		fix := w.Registry.Push(old.Name, 1000)
		site[0].Pull(fix.Name).WantImage(fix)
	})
}

// A member that has waited for a silent registry is still asked afterwards.
func TestOutageCostsNoCopyAfterwards(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app, other := w.Registry.Push("org/app:1", 100_000), w.Registry.Push("org/other:1", 1000)
		site[0].Pull(app.Name).WantImage(app)
		mend := w.Registry.Silence()
		first := site[0].Skopeo().StartPull(other.ByDigest())
		time.Sleep(time.Second)
		second := site[1].Skopeo().StartPull(other.ByDigest())
		time.Sleep(5 * time.Second)
		first.HangUp()
		second.HangUp()
		mend()
		site[1].Pull(app.Name).WantImage(app)
		w.Registry.WantCopies(app, 1.1)
	})
}
