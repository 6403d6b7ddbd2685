package cache

import (
	"net/http"
	"runtime"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Served machines get an imported image only if its registry has shown that it is public.
func TestWhoGetsImportedImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		mirror := w.AddRegistry("mirror.example.com", "203.0.113.78")
		public, secret := w.Registry.Push("org/public:1", 100_000), w.Registry.PushPrivate("org/secret:1", "ann")
		saved := w.Registry.PushPrivate("org/saved:1", "ann")
		mirror.Tag(public.Name, public)
		mirror.Tag(secret.Name, secret)
		office, stick := w.Site(1, w.PassedOn(w.Registry, mirror))[0], "oci:"+t.TempDir()
		export := api.StickExportRequest{Export: stick, Targets: []api.StickTarget{{Name: public.Name}, {Name: secret.Name}}}
		if got, err := office.API().ExportStick(t.Context(), export, nil); err != nil || len(got.Warnings) != 1 {
			t.Fatalf("ExportStick = %+v, %v; want a warning of one image", got, err)
		}
		office.Stop()
		w.Registry.Fail(http.StatusServiceUnavailable)

		site := w.Site(2, world.Serve)
		for _, req := range []api.StickImportRequest{{Source: stick}, {Source: "oci:" + saved.Dir, As: saved.Name}} {
			if _, err := site[0].API().ImportStick(t.Context(), req, nil); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		for _, m := range site {
			for _, img := range []*world.Image{public, secret, saved} {
				m.Pull(img.Name).WantImage(img)
			}
			runner := w.Machine().Containerd().On(runtime.GOARCH).Through(m)
			runner.Pull(public.Name).WantImage(public)
			runner.WantNoPartOf(secret)
			runner.WantNoPartOf(saved)
		}
	})
}
