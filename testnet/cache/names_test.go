package cache

import (
	"maps"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// wantForecast checks all names in m's forecast. want has a part of each reason, or "safe".
func wantForecast(t *sim.T, m *world.Member, want map[string]string) {
	t.Helper()
	f, err := m.API().Forecast(t.Context(), api.ForecastRequest{})
	got := map[string]string{}
	for _, name := range f.Safe {
		got[name] = "safe"
	}
	for _, img := range f.AtRisk {
		got[img.Name] = img.Reason
	}
	if err != nil || !maps.EqualFunc(got, want, strings.Contains) {
		t.Errorf("the forecast of %s is %q, %v; want %q", m, got, err, want)
	}
}

func pinImage(t *sim.T, m *world.Member, img *world.Image) {
	t.Helper()
	if _, err := m.API().Pin(t.Context(), api.PinRequest{Target: img.Name}, nil); err != nil {
		t.Fatal(err)
	}
}

func twoPlatforms() testnet.Image {
	return testnet.Image{Layers: []int64{100_000}, Platforms: []string{"linux/s390x", "linux/" + runtime.GOARCH}}
}

func TestNamesInUse(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, private := w.Site(1, world.NoSecret)[0], w.Registry.PushPrivate("team/api:1", "alice")
		push := func(name string) *world.Image { return w.Registry.Push("org/"+name+":1", 50_000) }
		upToDate, inspected, copied := push("up-to-date"), push("inspected"), push("copied")
		removed, pinned := push("removed"), push("pinned")
		m.Containerd().Resolve(upToDate.Name).Wait()
		m.Skopeo().Having(baseOf(inspected)).Pull(inspected.Name)
		m.Skopeo().Pull(copied.Name)
		m.Pull(removed.Name)
		m.Pull(removed.Name + "-missing")
		m.Pull(private.Name)
		pinImage(t, m, pinned)
		time.Sleep(time.Minute)
		removeImage(t, m, removed)
		m.Restart()
		want := map[string]string{
			upToDate.Name: "safe", copied.Name: "safe", pinned.Name: "safe", private.Name: "private or misspelt",
		}
		wantForecast(t, m, want)
		removeImage(t, m, private)
		delete(want, private.Name)
		wantForecast(t, m, want)
	})
}

func TestNamesOfMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(3, twoCopies), w.Registry.Push("org/app:1.4", 50_000)
		stable, private := w.Registry.Tag("org/app:stable", app), w.Registry.PushPrivate("team/api:1", "alice")
		removed := w.Registry.Push("org/removed:1", 1000)
		for _, img := range []*world.Image{stable, private, removed} {
			site[2].Pull(img.Name)
		}
		time.Sleep(time.Second)
		site[:2].Pull(app.Name).WantImage(app)
		time.Sleep(copyRounds)
		wantForecast(t, site[0], map[string]string{
			app.Name: "safe", stable.Name: "safe", removed.Name: "safe", private.Name: "misspelt (on m2)",
		})
		removeImage(t, site[2], removed)
		site[2].Stop()
		wantForecast(t, site[0], map[string]string{app.Name: "safe", stable.Name: "safe"})
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[:2].Pull(stable.Name).WantImage(app)
	})
}

func TestUpToDatePullKeepsItsPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := w.Site(1, world.NoSecret)[0], w.Registry.PushImage("org/app:1", twoPlatforms())
		m.Containerd().On("s390x").Pull(app.Name).WantImage(app)
		wantForecast(t, m, map[string]string{app.Name: "safe"})
		time.Sleep(time.Minute)
		wantForecast(t, m, map[string]string{app.Name: "safe"})
		before := w.Registry.BytesSent(app)
		m.Containerd().Resolve(app.Name)
		time.Sleep(time.Minute)
		if n := w.Registry.BytesSent(app) - before; n != 0 {
			t.Errorf("the node downloaded %d bytes", n)
		}
	})
}

func TestRemovedImageIsNotCopiedAfterRestart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2, twoCopies), w.Registry.Push("org/app:1", 50_000)
		site.Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		removeImage(t, site[1], app)
		site[1].Restart()
		time.Sleep(copyRounds)
		wantForecast(t, site[0], map[string]string{app.Name: "only on m0"})
		site[0].Pull(app.Name).WantImage(app)
		time.Sleep(copyRounds)
		wantForecast(t, site[0], map[string]string{app.Name: "safe"})
	})
}

func TestRemovedTagIsNotCopiedBack(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2, twoCopies), w.Registry.Push("org/app:1", 50_000)
		latest := w.Registry.Tag("org/app:latest", app)
		site[0].Pull(app.Name).WantImage(app)
		site[0].Pull(latest.Name).WantImage(app)
		time.Sleep(copyRounds)
		removeImage(t, site[0], latest)
		time.Sleep(copyRounds)
		if _, err := site[0].API().Remove(t.Context(), api.RemoveRequest{Image: latest.Name, DryRun: true}); err == nil {
			t.Error("the tag is back")
		}
	})
}

func TestForecastNamesRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, blocked := w.Site(1, world.NoSecret)[0], w.Registry.Push("org/blocked:1", 1000)
		revoked := m.Publish("app:1", 1000)
		m.Pull(revoked.Name).WantImage(revoked)
		m.Pull(blocked.Name).WantImage(blocked)
		if _, err := m.API().Revoke(t.Context(), api.RevokeRequest{Target: revoked.Name}); err != nil {
			t.Fatal(err)
		}
		block := api.BlockRequest{Target: blocked.Root.Digest.String(), Reason: "spam"}
		if _, err := m.API().Block(t.Context(), block); err != nil {
			t.Fatal(err)
		}
		wantForecast(t, m, map[string]string{revoked.Name: "revoked", blocked.Name: "is blocked"})
		removeImage(t, m, revoked)
		wantForecast(t, m, map[string]string{blocked.Name: "is blocked"})
	})
}
