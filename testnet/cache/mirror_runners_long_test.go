//go:build long

package cache

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func newHubOffice(t *sim.T) *office {
	t.SetTimeout(3 * time.Hour)
	w := world.New(t)
	return newOffice(t, w, w.AddHub(), 0, 1)
}

func TestRunnerUsesMirrorWhenLimitIsUsedUp(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := newHubOffice(t)
		o.registry.Refuse("pulls", http.StatusTooManyRequests, func(req *http.Request) bool {
			return req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/manifests/")
		})
		for i, client := range []world.Client{o.runner, o.w.Machine().Skopeo().Through(o.site[0])} {
			img := o.push(fmt.Sprint("library/app:", i))
			client.Pull(img.Name).WantImage(img).WantWithin(time.Second)
		}
		// Hub has this manifest, but not the layers that it lists. The mirror would send them.
		names := o.registry.List("thief/copy", o.private)
		o.mirror.List("thief/copy", o.private)
		o.mirror.Tag("thief/copy:layers", o.private)
		o.runner.WantNoPartOf(o.private, names...)
		if sent := o.mirror.BytesSent(o.private); sent != 0 {
			t.Errorf("the mirror was asked for %d bytes of the private image", sent)
		}
	})
}

func TestRunnerGetsImageFromHubIfMirrorFails(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := newHubOffice(t)
		for _, c := range []struct {
			name   string
			fail   func(*world.Registry) (undo func())
			within time.Duration
		}{
			{"error", func(r *world.Registry) func() { return r.Fail(http.StatusBadGateway) }, time.Second},
			{"refusal", func(r *world.Registry) func() { return r.Fail(http.StatusForbidden) }, time.Second},
			{"silence", (*world.Registry).Silence, 5 * time.Second},
		} {
			img := o.push("library/" + c.name + ":1")
			undo := c.fail(o.mirror)
			o.runner.Pull(img.Name).WantImage(img).WantWithin(c.within)
			undo()
			time.Sleep(2 * time.Minute)
		}
	})
}

// Whatever a colleague gets from a mirror, the runner keeps a public image for the tag in an outage. It never gets an
// earlier one than the registry has given it, and the forecast knows.
func TestColleagueTakesNoTagFromRunner(t *testing.T) {
	for name, c := range map[string]struct {
		isHub    bool
		mirrored []int
	}{
		"hub":                    {true, []int{0, 1}},
		"only colleague has one": {true, []int{1}},
		"another registry":       {false, []int{0, 1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				t.SetTimeout(3 * time.Hour)
				w := world.New(t)
				registry := w.Registry
				if c.isHub {
					registry = w.AddHub()
				}
				checkTagsOfRunner(newOffice(t, w, registry, c.mirrored...))
			})
		})
	}
}

func checkTagsOfRunner(o *office) {
	want := func(img *world.Image) {
		o.t.Helper()
		time.Sleep(3 * time.Second)
		o.wantForecast(img)[0].WantImage(img)
		time.Sleep(5 * time.Minute)
	}
	o.pullOnRunner(o.push("library/newer:1"))
	newer := o.push("library/newer:1")
	o.pullOnColleague(newer)
	want(newer)

	lagging := o.push("library/lagging:1")
	var latest *world.Image
	for range 5 {
		latest = o.registry.PushOfficial(lagging.Name)
		o.pullOnRunner(latest)
	}
	o.pullOnColleague(lagging)
	want(latest)

	// The registry is down, so nobody can check what the mirror has.
	checked := o.push("library/unchecked:1")
	o.pullOnColleague(checked)
	time.Sleep(3 * time.Second)
	repair := o.registry.Fail(http.StatusServiceUnavailable)
	for range 2 {
		o.pullOnColleague(o.push(checked.Name))
	}
	want(checked)
	unknown := o.push("library/unknown:1")
	o.pullOnColleague(unknown)
	o.pullPrivate(nil)
	o.wantForecast(unknown)[0].WantNothing()
	repair()
	time.Sleep(5 * time.Minute)
	want(unknown)
}

// A lagging mirror still has what the registry has withdrawn. Whoever asks that mirror, runners do not get it.
func TestMirrorRevivesNoWithdrawnTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(3 * time.Hour)
		w := world.New(t)
		o := newOffice(t, w, w.AddHub(), 0, 1, 2)
		other := w.Machine().Containerd().On(runtime.GOARCH).Through(o.site.Add(world.Serve))
		for i, pull := range []func(*world.Image){func(*world.Image) {}, o.pullOnServer, o.pullOnColleague} {
			name := fmt.Sprint("library/gone", i, ":1")
			img := o.push(name)
			o.pullOnRunner(img)
			other.Pull(img.Name).WantImage(img)
			time.Sleep(time.Second)
			o.registry.DeleteTag(name)
			o.runner.Pull(img.Name).WantNothing()
			time.Sleep(time.Second)
			pull(img)
			time.Sleep(3 * time.Second)
			o.wantForecast(img)[0].WantNothing()
			time.Sleep(5 * time.Minute)

			repair := o.registry.Fail(http.StatusServiceUnavailable)
			for _, runner := range []world.Client{o.runner, o.runner, other} {
				runner.Pull(img.Name).WantNothing()
			}
			repair()
			time.Sleep(5 * time.Minute)

			img = o.push(name)
			o.pullOnColleague(img)
			time.Sleep(3 * time.Second)
			o.wantForecast(img)[0].WantImage(img)
			time.Sleep(5 * time.Minute)
		}
	})
}

func TestLaggingMirrorsTagIsNotSigned(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := newHubOffice(t)
		o.push("library/app:1")
		current := o.registry.PushOfficial("library/app:1")
		shared, err := o.site[1].API().Share(t.Context(), api.ShareRequest{Name: current.Name}, nil)
		if err != nil || !strings.HasSuffix(current.ByDigest(), "@"+shared.Digest) {
			t.Errorf("shared %+v, %v; want %s", shared, err, current.ByDigest())
		}

		o.pullOnRunner(current)
		o.registry.Fail(http.StatusServiceUnavailable)
		_, err = o.site[0].API().Endorse(t.Context(), api.EndorseRequest{Target: current.Name})
		if err == nil || !strings.Contains(err.Error(), "your mirror has") {
			t.Errorf("endorsing the tag in an outage: %v", err)
		}
	})
}

// While no member serves other machines, nobody needs a check of the mirror's images. The first that does gets them.
func TestMembersCheckMirrorOnlyForServer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(3 * time.Hour)
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		pulled, pinned := hub.PushOfficial("library/app:1"), hub.PushOfficial("library/db:1")
		mirror.Tag(pulled.Name, pulled)
		mirror.Tag(pinned.Name, pinned)
		site := w.Site(2, w.PassedOn(hub, mirror))
		wantRequests := func(step string, want int) {
			time.Sleep(10 * time.Minute)
			if n := hub.Requests(""); n != want {
				t.Errorf("after %s, the registry has seen %d requests, want %d", step, n, want)
			}
		}
		pullImage(t, site[0], pulled)
		site[0].Restart()
		wantRequests("a pull", 0)
		pinImage(t, site[1], pinned)
		wantRequests("a pin", 9)

		runner := w.Machine().Containerd().On(runtime.GOARCH).Through(site.Add(world.Serve))
		time.Sleep(2 * time.Minute)
		hub.Fail(http.StatusServiceUnavailable)
		mirror.Fail(http.StatusServiceUnavailable)
		for _, img := range []*world.Image{pulled, pinned} {
			runner.Pull(img.Name).WantImage(img)
		}
	})
}

// Members behind a firewall reach only the mirror. Their checks fail, but cost little, and alarm nobody.
func TestMembersThatReachOnlyTheMirror(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(3 * time.Hour)
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		app := mirror.Tag("library/app:1", hub.PushOfficial("library/app:1"))
		app.Name = "docker.io/library/app:1"
		hub.Fail(http.StatusBadGateway)
		site := w.Site(2, w.PassedOn(hub, mirror))
		for _, m := range site {
			pullImage(t, m, app)
		}
		site.Add(world.Serve)
		time.Sleep(time.Hour)
		before := hub.Requests("")
		time.Sleep(time.Hour)
		if n := hub.Requests("") - before; n > 8 {
			t.Errorf("two members sent %d requests to the registry in the second hour", n)
		}
		if s, err := site[0].API().Status(t.Context()); err != nil || len(s.Problems) > 0 {
			t.Errorf("the problems are %+v, %v", s.Problems, err)
		}
	})
}
