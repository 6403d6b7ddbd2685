package cache

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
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
