package cache

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/testcert"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// seenOverview is an overview with assertions.
type seenOverview struct {
	api.Overview
	t *sim.T
}

func overviewOf(t *sim.T, m *world.Member, query string) seenOverview {
	t.Helper()
	time.Sleep(time.Second) // the last response ends
	res, o := httptest.NewRecorder(), seenOverview{t: t}
	m.Node.Handler().ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/api/v1/overview?"+query, nil))
	err := json.Unmarshal(res.Body.Bytes(), &o.Overview)
	if err != nil || res.Code != http.StatusOK || strings.Contains(res.Body.String(), ":null") {
		t.Fatalf("the overview of %s: %v: %s", m, err, res.Body)
	}
	return o
}

// wantMegabytes checks the sums of the hours and of the days.
func (o seenOverview) wantMegabytes(disk, peers, upstream int64) {
	o.t.Helper()
	var sums [2][3]int64
	for i, p := range slices.Concat(o.Hours, o.Days) {
		sum := &sums[min(i/24, 1)]
		*sum = [3]int64{sum[0] + p.FromDisk, sum[1] + p.FromPeers, sum[2] + p.FromUpstream}
	}
	for i, want := range []int64{disk, peers, upstream} {
		if diff := sums[0][i] - want*1e6; max(diff, -diff) > 50_000 || sums[0][i] != sums[1][i] {
			o.t.Fatalf("hours and days have %v bytes, want %d, %d and %d MB", sums, disk, peers, upstream)
		}
	}
}

func (o seenOverview) wantAtRisk(want ...string) {
	o.t.Helper()
	var got []string
	for _, img := range o.AtRisk {
		got = append(got, fmt.Sprint(img.Name, img.Holders))
	}
	if !slices.Equal(got, want) {
		o.t.Errorf("at risk: %v, want %v", got, want)
	}
}

func (o seenOverview) wantProblem(check, member string) {
	o.t.Helper()
	for _, p := range o.Problems {
		if p.Check == check && slices.Contains(p.Members, member) {
			return
		}
	}
	o.t.Errorf("%s has no problem with %s: %+v", member, check, o.Problems)
}

func TestOverviewOfSite(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1)
		first, withLogin, small := site[0], site.Add(world.Login("alice")), site.Add(world.Quota(5e6))
		wholeSite := func() seenOverview { return overviewOf(t, first, "site=true") }
		wholeSite().wantMegabytes(0, 0, 0)

		app := w.Registry.Push("org/app:1", 1e6, 1e6)
		for _, m := range []*world.Member{first, first, first, withLogin} {
			m.Pull(app.Name).WantImage(app)
			time.Sleep(time.Minute)
		}
		if r := wholeSite().Registries; len(r) != 1 || r[0].State != "ok" || r[0].Pulls != 4 {
			t.Errorf("registries: %+v", r)
		}
		first.Restart()
		site.AwaitMembers()
		overviewOf(t, first, "").wantMegabytes(4, 0, 2)
		o := wholeSite()
		o.wantMegabytes(4, 2, 2)
		o.wantAtRisk()
		if len(o.Members) != 3 || o.Missed != 0 || fmt.Sprint(o.MostPulled) != "[{"+app.Name+" 4}]" {
			t.Errorf("after a restart: %+v", o.Overview)
		}

		everywhere := api.PreheatRequest{Images: []string{app.Name}, Site: true}
		if _, err := first.API().Preheat(t.Context(), everywhere, nil); err != nil || !small.Has(app) {
			t.Fatalf("not preheated: %v", err)
		}
		wholeSite().wantMegabytes(4, 2, 2)

		// A full cache evicts one image, and another does not fit.
		private, huge := w.Registry.PushPrivate("org/payroll:1", "alice"), w.Registry.Push("org/huge:1", 8e6)
		evicted, kept := w.Registry.Push("org/evicted:1", 3e6), w.Registry.Push("org/kept:1", 3e6)
		withLogin.Pull(private.Name).WantImage(private)
		for _, img := range []*world.Image{evicted, kept, huge} {
			time.Sleep(2 * time.Minute)
			small.Pull(img.Name).WantImage(img)
		}
		o = wholeSite()
		o.wantAtRisk(huge.Name+"[]", evicted.Name+"[]", private.Name+"[m1]", kept.Name+"[m2]")
		o.wantProblem("disk", "m2")
		overviewOf(t, first, "").wantAtRisk()

		if _, err := first.API().Pin(t.Context(), api.PinRequest{Target: huge.Name}, nil); err != nil {
			t.Fatal(err)
		}
		preheat := api.PreheatRequest{Images: []string{kept.Name}, Site: true}
		if _, err := first.API().Preheat(t.Context(), preheat, nil); err != nil {
			t.Fatal(err)
		}
		o = wholeSite()
		if o.wantAtRisk(evicted.Name+"[]", private.Name+"[m1]", huge.Name+"[m0]"); !o.AtRisk[2].Pinned {
			t.Errorf("not pinned: %+v", o.AtRisk[2])
		}

		neighbour := site.Add(world.NoSecret)
		ask := []byte(`{"now":"2026-12-21T00:00:00Z"}`)
		if b, err := neighbour.Node.Primary().Host.Request(t.Context(), withLogin.Node.Primary().Host.ID(), "report", ask); err == nil {
			t.Errorf("a neighbour without the secret gets %s", b)
		}
		overviewOf(t, neighbour, "").wantAtRisk()

		withLogin.Kill()
		w.Registry.Fail(http.StatusServiceUnavailable)
		first.Pull(app.Name).WantImage(app)
		o = wholeSite()
		o.wantProblem("members", "m1")
		o.wantProblem("upstream", "m0")
		o.wantAtRisk(evicted.Name+"[]", private.Name+"[]", app.Name+"[m0]", huge.Name+"[m0]")
		if o.Missed != 1 || o.Registries[0].State != "failing" {
			t.Errorf("in the outage: %d missed, %+v", o.Missed, o.Registries)
		}
	})
}

func TestOverviewOfPublishedImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := site[0].Publish("app:1", 1e6, 1e6)
		site[0].Pull(app.Name).WantImage(app)
		overviewOf(t, site[1], "site=true").wantAtRisk(app.Name + "[m0]")
		site[1].Pull(app.Name).WantImage(app)
		o := overviewOf(t, site[1], "site=true")
		o.wantAtRisk()
		o.wantMegabytes(2, 2, 0)
	})
}

func TestOverviewOfRateLimitAndCertificate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		cfg := &site[1].Config
		cfg.RegistryCert, cfg.RegistryKey = testcert.Write(t, t.TempDir(), "localhost", -90, -1)
		site[1].Restart()
		site.AwaitMembers()
		overviewOf(t, site[0], "site=true").wantProblem("certificate", "m1")

		w.Registry.Fail(http.StatusTooManyRequests)
		site[0].Pull(w.Registry.Push("org/app:1", 1000).Name)
		overviewOf(t, site[1], "site=true").wantProblem("rate limit", "m0")
	})
}

func TestOverviewOfRunningPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		done, app := w.Registry.Push("org/done:1", 1000), w.Registry.Push("org/app:1", 4e6)
		site[1].Pull(done.Name).WantImage(done)
		w.Registry.LimitLink(200_000)
		pull := site[1].StartPull(app.Name)
		time.Sleep(10 * time.Second)
		all, _, err := site[0].API().SitePulls(t.Context(), api.PullsRequest{Running: true})
		if err != nil || len(all) != 1 {
			t.Fatalf("running pulls: %+v, %v", all, err)
		}
		p := all[0]
		if p.Member != "m1" || p.Total/1e6 != 4 || p.Done < 1e6 || p.Done > 2e6 || p.FromUpstream < 1e6 ||
			p.Rate < 100_000 || p.Rate > 300_000 {
			t.Errorf("halfway: %+v", p)
		}
		pull.WantImage(app)
	})
}

// Nobody looks at the page until all machines have been replaced.
func TestOverviewRemembersLostMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1", 1e6)
		site[0].Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		site[0].Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		site[0].Kill()
		last := site.Add()
		time.Sleep(time.Minute)
		site[1].Stop()
		last.Restart()
		o := overviewOf(t, last, "site=true")
		o.wantAtRisk(app.Name + "[]")
		o.wantMegabytes(1, 0, 1)
	})
}
