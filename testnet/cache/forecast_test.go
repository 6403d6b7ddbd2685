package cache

import (
	"testing"
	"time"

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
