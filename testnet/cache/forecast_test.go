package cache

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestForecastCountsSignatureUnderImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, want := w.Site(1, world.NoSecret)[0], map[string]string{}
		all, _ := pushSigned(w, "org/app")
		for _, img := range all {
			m.Pull(img.Name).WantImage(img)
			want[img.Name] = "safe"
		}
		wantVerified(t, m.Skopeo(), all...)
		time.Sleep(time.Minute)
		wantForecast(t, m, want)
	})
}

func TestForecastNamesImagesWithoutOtherManifests(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2), w.Registry.PushImage("org/app:1", twoPlatforms())
		single := w.Registry.Push("org/single:1", 1000)
		want := func(names ...string) {
			t.Helper()
			req := api.ForecastRequest{Images: []string{app.Name, single.Name}}
			f, err := site[0].API().Forecast(t.Context(), req)
			if err != nil || len(f.Safe) != 2 || !slices.Equal(f.SkipMetadata, names) {
				t.Errorf("the forecast is %+v, %v; want two safe images, and --skip-metadata for %q", f, err, names)
			}
		}
		site.Pull(app.Name).WantImage(app)
		site.Pull(single.Name).WantImage(single)
		want(app.Name)
		pinImage(t, site[1], app) // one member with the manifests is enough
		want()
	})
}

// The first member's dry run hears of the second one's refusal, and must not remember it.
func TestForecastIsDryRun(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2), w.Registry.Push("org/app:1", 1000)
		site.Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		undo := w.Registry.Fail(http.StatusPreconditionFailed)
		site[1].Pull(app.Name).WantNothing()
		undo()
		time.Sleep(time.Minute)
		before := w.Registry.Requests("")
		wantForecast(t, site[0], map[string]string{app.Name: "refused"})
		if n := w.Registry.Requests("") - before; n != 0 {
			t.Errorf("the forecast sent %d requests to the registry", n)
		}
		site[1].Stop()
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Pull(app.Name).WantImage(app)
	})
}

func TestForecastForNamedPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.NoSecret)[0]
		single := w.Registry.PushImage("org/single:1", testnet.Image{Layers: []int64{1000}, Architecture: "s390x"})
		chart := w.Registry.Tag("org/chart:1", w.Load(layChart(t, false)))
		pinImage(t, m, single)
		pinImage(t, m, chart)
		for platform, want := range map[string][]string{
			"":              {single.Name, chart.Name}, // Docker pulls it with a warning
			"linux/s390x":   {single.Name, chart.Name},
			"linux/riscv64": {chart.Name},
		} {
			req := api.ForecastRequest{Images: []string{single.Name, chart.Name}, Platform: platform}
			if f, err := m.API().Forecast(t.Context(), req); err != nil || !slices.Equal(f.Safe, want) {
				t.Errorf("the forecast for %q is %+v, %v; want only %q safe", platform, f, err, want)
			}
		}
	})
}
