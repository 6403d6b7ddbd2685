//go:build long

package cache

import (
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// teamCosts continues everydayCosts for a team. Its three members use Docker Hub, and the first serves a runner. Either
// the first two have a mirror that "dockchain setup" has passed on, or nobody has. The costs are those at Hub.
var teamCosts = []struct {
	step, image      string
	run              func(*office, *world.Image)
	direct, mirrored cost
}{
	{"runner's cold pull", "ci", (*office).pullOnRunner, cost{9, 1, 172}, cost{9, 0, 166}},
	{"runner's warm pull", "ci", (*office).pullOnRunner, cost{3, 0, 0}, cost{3, 0, 0}},
	{"member's cold pull", "app", (*office).pullOnColleague, cost{9, 1, 172}, cost{8, 0, 1}},
	{"member's warm pull", "app", (*office).pullOnColleague, cost{3, 0, 0}, cost{0, 0, 0}},
	{"another member's pull of it", "app", (*office).pullOnServer, cost{3, 0, 0}, cost{0, 0, 0}},
	{"runner's pull of it", "app", (*office).pullOnRunner, cost{3, 0, 0}, cost{3, 0, 0}},
	{"pin on two members", "pinned", (*office).pinOnTwo, cost{11, 1, 172}, cost{41, 0, 1}},
	{"late neighbour's pull of it", "pinned", (*office).pullOnNeighbour, cost{3, 0, 0}, cost{3, 0, 0}},
	{"member's pull of a private image", "", (*office).pullPrivate, cost{6, 0, 0}, cost{9, 0, 0}},
	{"idle hours", "", func(*office, *world.Image) { time.Sleep(2 * time.Hour) }, cost{0, 0, 0}, cost{0, 0, 0}},
}

// An office has members, a runner, and a registry with a mirror that holds a login.
type office struct {
	t                *sim.T
	w                *world.World
	registry, mirror *world.Registry
	hasMirror        bool
	site             world.Site
	runner           world.Client
	private          *world.Image
}

// newOffice starts three members, of which the first serves the runner. Those with the given indexes have the mirror.
func newOffice(t *sim.T, w *world.World, registry *world.Registry, mirrored ...int) *office {
	o := &office{t: t, w: w, registry: registry, hasMirror: len(mirrored) > 0}
	o.mirror = w.AddRegistry("mirror.example.com", "203.0.113.78")
	o.private = registry.PushPrivate("corp/secret:1", "nobody")
	o.mirror.Tag(o.private.Name, o.private)
	settings := func(i int, all ...world.Setting) []world.Setting {
		if slices.Contains(mirrored, i) {
			all = append(all, w.PassedOn(registry, o.mirror))
		}
		return all
	}
	o.site = w.Site(1, settings(0, world.Serve)...)
	o.site.Add(settings(1)...)
	o.site.Add(settings(2)...)
	o.runner = w.Machine().Containerd().On(runtime.GOARCH).Through(o.site[0])
	return o
}

// push gives a new image to the registry and its mirror.
func (o *office) push(name string) *world.Image {
	img := o.registry.PushOfficial(name)
	o.mirror.Tag(name, img)
	return img
}

func (o *office) pullOnRunner(img *world.Image)    { o.runner.Pull(img.Name).WantImage(img) }
func (o *office) pullOnServer(img *world.Image)    { pullImage(o.t, o.site[0], img) }
func (o *office) pullOnColleague(img *world.Image) { pullImage(o.t, o.site[1], img) }

func (o *office) pinOnTwo(img *world.Image) {
	pinImage(o.t, o.site[1], img)
	time.Sleep(time.Second / 2)
	pinImage(o.t, o.site[2], img)
}

func (o *office) pullOnNeighbour(img *world.Image) { pullImage(o.t, o.site.Add(world.NoSecret), img) }

func (o *office) pullPrivate(*world.Image) {
	if p := o.site[1].Pull(o.private.Name); p.Got(o.private) != o.hasMirror {
		o.t.Errorf("a member's pull of the private image: %s", p)
	}
}

// wantNoLeak checks that the runner, and any mere neighbour, gets nothing of the private image.
func (o *office) wantNoLeak() {
	o.t.Helper()
	o.runner.WantNoPartOf(o.private, o.private.Name, o.private.ByDigest())
	if p := o.runner.Resolve(o.private.Name); p.Digest != "" {
		o.t.Errorf("the runner learns the digest of the private image: %s", p)
	}
	for _, neighbour := range o.site[3:] {
		if found := neighbour.ProbePeer(o.site[1], o.private); len(found) > 0 {
			o.t.Errorf("a neighbour gets the private image as %q", found)
		}
	}
}

// wantForecast starts an outage, and checks that the runner gets exactly those images that the forecast did not
// expect to fail. It returns the runner's pulls.
func (o *office) wantForecast(images ...*world.Image) (pulls []*world.Pull) {
	o.t.Helper()
	req := api.ForecastRequest{Platform: "linux/" + runtime.GOARCH}
	for _, img := range images {
		req.Images = append(req.Images, img.Name)
	}
	f, err := o.site[0].API().Forecast(o.t.Context(), req)
	if err != nil {
		o.t.Fatal(err)
	}
	defer o.registry.Fail(http.StatusServiceUnavailable)()
	defer o.mirror.Fail(http.StatusServiceUnavailable)()
	for _, img := range images {
		fails := false
		for _, risk := range f.AtRisk {
			fails = fails || (risk.Name == img.Name && risk.Fails)
		}
		p := o.runner.Pull(img.Name)
		if pulls = append(pulls, p); fails != (p.Err != nil) {
			o.t.Errorf("the forecast is %+v, but the runner's pull: %s", f, p)
		}
	}
	o.wantNoLeak()
	return pulls
}

func TestTeamCosts(t *testing.T) {
	for name, mirrored := range map[string][]int{"direct": nil, "mirrored": {0, 1}} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) { checkTeamCosts(t, mirrored) })
		})
	}
}

func checkTeamCosts(t *sim.T, mirrored []int) {
	t.SetTimeout(5 * time.Hour)
	w := world.New(t)
	hub := newMeter(w.AddHub())
	o := newOffice(t, w, hub.registry, mirrored...)
	for _, c := range teamCosts {
		var img *world.Image
		if c.image != "" {
			img = hub.image(c.image)
			o.mirror.Tag(img.Name, img)
		}
		c.run(o, img)
		time.Sleep(3 * time.Minute) // work in the background counts too
		want := c.direct
		if o.hasMirror {
			want = c.mirrored
		}
		if got := hub.read(); got != want {
			t.Errorf("%s costs %v, want %v", c.step, got, want)
		}
		o.wantNoLeak()
		if img != nil {
			o.wantForecast(img)[0].WantImage(img)
		}
		time.Sleep(3 * time.Minute) // the outage ends
		hub.read()
	}
}

// A node that is alone asks the registry nothing about its mirror's images. Its first neighbour still gets them.
func TestLoneNodeChecksMirrorForLateNeighbour(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		t.SetTimeout(3 * time.Hour)
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		app := hub.PushOfficial("library/app:1")
		mirror.Tag(app.Name, app)
		site := w.Site(1, world.NoSecret, w.PassedOn(hub, mirror))
		pullImage(t, site[0], app)
		site[0].Restart()
		time.Sleep(time.Hour + 5*time.Second)
		if n := hub.Requests(""); n != 0 {
			t.Errorf("a node that is alone sent %d requests to the registry", n)
		}
		neighbour := site.Add(world.NoSecret)
		time.Sleep(3 * time.Second)
		pullImage(t, neighbour, app)
		if pulls, sent := hub.CountedPulls(app), hub.BytesSent(app); pulls != 0 || sent > 100 {
			t.Errorf("the registry counted %d pulls, and sent %d bytes", pulls, sent)
		}
	})
}
