package cache

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A pin fetches one platform, which survives eviction, a restart and an outage.
func TestPinFetchesUpstreamImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.Quota(4<<20))[0]
		push := func(name string, seed uint64, platforms ...string) *world.Image {
			return w.Registry.PushImage(name, testnet.Image{Seed: seed, Layers: []int64{50_000}, Platforms: platforms})
		}
		own := "linux/" + runtime.GOARCH
		app, other := push("org/app:1", 1, own, "linux/mips"), push("org/other:1", 2, "linux/mips", "linux/mips64")
		fixed, large := w.Registry.Push("org/fixed:1", 50_000), w.Registry.Push("org/large:1", 5<<20)
		wantPin := func(req api.PinRequest, platforms string) {
			t.Helper()
			p, err := m.API().Pin(t.Context(), req, nil)
			if err != nil || !p.Whole || p.Ref != req.Target || p.Platforms != platforms {
				t.Errorf("%+v pins %+v, %v", req, p, err)
			}
		}
		wantError := func(name, text string) {
			t.Helper()
			_, err := m.API().Pin(t.Context(), api.PinRequest{Target: name, Timeout: time.Minute}, nil)
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("pinning %s: %v, want %q", name, err, text)
			}
		}
		wantPin(api.PinRequest{Target: app.Name}, own)
		wantPin(api.PinRequest{Target: fixed.ByDigest()}, "")
		wantError(other.Name, "linux/mips")
		wantPin(api.PinRequest{Target: other.Name, Platform: "linux/mips"}, "linux/mips")
		wantPin(api.PinRequest{Target: other.Name}, "linux/mips")
		wantError(large.Name, "quota")
		if m.Has(app) {
			t.Error("it fetched all platforms")
		}

		alias := w.Registry.Tag("org/app:stable", app)
		wantPin(api.PinRequest{Target: alias.Name}, own)
		w.Registry.Push("org/app:stable", 1000)
		m.Pull(alias.Name)
		if err := m.API().Unpin(t.Context(), alias.Name); err != nil {
			t.Errorf("unpinning a tag that has moved: %v", err)
		}

		undo := w.Registry.Silence()
		wantError(w.Registry.Push("org/late:1", 1000).Name, "--timeout")
		undo()
		w.Registry.Fail(503)
		time.Sleep(time.Hour)
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64)}, nil); err != nil {
			t.Fatal(err)
		}
		m.Restart()
		if all, err := m.API().Pins(t.Context()); err != nil || len(all.Pins) != 3 {
			t.Errorf("pins are %+v, %v", all, err)
		}
		wantPin(api.PinRequest{Target: app.Name, NoFetch: true}, own)
		wantPin(api.PinRequest{Target: app.Name}, own)
		m.Pull(fixed.ByDigest()).WantImage(fixed)
	})
}
